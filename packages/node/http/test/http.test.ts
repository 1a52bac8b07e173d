import assert from 'node:assert/strict'
import { request as httpRequest } from 'node:http'
import { connect } from 'node:net'
import { test } from 'node:test'
import { developerIdOf, fail, formatKey } from '@rollcall/protocol'
import { ErrorSchema } from '../../../base/answers/src/index.ts'
import { assertConforms } from '../../gateway/test/support/conforms.ts'
import { addEntity, postJson, registration, SIGNATURE, startGateway } from '../../gateway/test/support/harness.ts'
import { rawExchange, writeThenRead } from '../../gateway/test/support/raw-http.ts'
import { until, within } from '../../gateway/test/support/within.ts'

const errorOf = async (response: Response) => {
  const body = await response.json()
  assertConforms(ErrorSchema, body)
  assert.equal(body.request_id, response.headers.get('x-request-id'))
  return { status: response.status, error: body.error, message: body.message }
}

test('unknown paths, methods, malformed URLs and bodies share one error format', async (t) => {
  const { url } = await startGateway(t)
  const cases: readonly [string, RequestInit, number, string][] = [
    ['/nowhere', {}, 404, 'not_found'],
    ['/v1/search', { method: 'PATCH' }, 405, 'method_not_allowed'],
    ['/v1/entities/%ff', {}, 400, 'malformed'],
    [`/v1/entities/${'a'.repeat(600)}`, {}, 400, 'malformed'],
    ['/v1/entities/alpha', {}, 404, 'entity_not_found'],
    ['/v1/search', { method: 'POST', body: 'nonsense' }, 400, 'malformed'],
    ['/v1/search', { method: 'POST', body: '[]' }, 400, 'malformed'],
    ['/v1/search', { method: 'POST', body: Buffer.from([0x22, 0xff, 0x22]) }, 400, 'malformed'],
    ['/v1/entities', { method: 'POST', body: '{}' }, 401, 'signature_invalid'],
    ['/v1/entities', { method: 'POST', body: '' }, 400, 'malformed'],
    ['/v1/session', {}, 426, 'protocol_incompatible'],
    ['/metrics', {}, 404, 'not_found'],
  ]
  for (const [path, init, status, code] of cases) {
    const { status: seen, error } = await errorOf(await fetch(url + path, init))
    assert.deepEqual([path, seen, error], [path, status, code])
  }
})

test('405 lists the allowed methods', async (t) => {
  const { url } = await startGateway(t)
  const response = await fetch(`${url}//v1/entities/zns%3Aabc/`, { method: 'POST', body: '{}' })
  assert.equal(response.status, 405)
  assert.deepEqual(response.headers.get('allow')?.split(', ').sort(), ['DELETE', 'GET', 'HEAD', 'PUT'])
})

test('bodies are parsed as JSON regardless of their Content-Type', async (t) => {
  const { registry, url } = await startGateway(t)
  for (const type of [
    'application/x-www-form-urlencoded',
    'text/plain',
    'json',
    '',
    'application/json; charset=utf-8',
  ]) {
    const response = await postJson(`${url}/v1/search`, { query: 'stocks' }, { 'content-type': type })
    assert.equal(response.status, 200, type)
  }
  const bare =
    'POST /v1/search HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Length: 18\r\n\r\n{"query":"stocks"}'
  const { port } = new URL(url)
  assert.match(await rawExchange(Number(port), bare), /^HTTP\/1.1 200 /)
  assert.equal(registry.searches.filter(({ text }) => text === 'stocks').length, 6)
})

test('a body may start with the byte order mark of an editor', async (t) => {
  const { registry, url } = await startGateway(t)
  const response = await fetch(`${url}/v1/search`, { method: 'POST', body: '\ufeff{"query":"stocks"}' })
  assert.equal(response.status, 200)
  assert.equal(registry.searches.at(-1)?.text, 'stocks')
})

test('a body over the limit yields 413, which arrives while the client is still sending', async (t) => {
  const { url, port } = await startGateway(t)
  const fits = `{"query":"","pad":"${'x'.repeat(60_000)}"}`
  assert.equal((await fetch(`${url}/v1/search`, { method: 'POST', body: fits })).status, 200)
  assert.equal(
    (await errorOf(await fetch(`${url}/v1/search`, { method: 'POST', body: 'x'.repeat(70_000) }))).status,
    413,
  )
  for (let i = 0; i < 20; i++) {
    const answer = await writeThenRead(port, 'POST /v1/search', Buffer.alloc(6_000_000, 'x'))
    assert.match(answer, /^HTTP\/1.1 413 .*"error":"payload_too_large"/s)
  }
  const chunk = `10000\r\n${'x'.repeat(0x10000)}\r\n`
  const chunked = `POST /v1/search HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n${chunk.repeat(8)}0\r\n\r\n`
  assert.match(await rawExchange(port, chunked, /payload_too_large/), /^HTTP\/1.1 413 /)
})

test('a short printable request id is kept, any other is replaced by one without "409"', async (t) => {
  const { url, log } = await startGateway(t)
  const idFor = async (given?: string) => {
    const headers: Record<string, string> = given === undefined ? {} : { 'x-request-id': given }
    return (await fetch(`${url}/health`, { headers })).headers.get('x-request-id') ?? ''
  }
  assert.equal(await idFor('abc 123/#~'), 'abc 123/#~')
  assert.ok(log.lines.some(({ fields }) => fields.requestId === 'abc 123/#~'))
  for (const bad of ['x'.repeat(65), 'caf\u00e9', undefined]) assert.match(await idFor(bad), /^[a-z2-7]{20}$/)
})

test('CORS allows all origins by default, responds to preflights with 204, and enforces a list of origins', async (t) => {
  const { url } = await startGateway(t)
  const preflight = await fetch(`${url}/v1/entities/zns:abc`, {
    method: 'OPTIONS',
    headers: { origin: 'http://d.example' },
  })
  assert.equal(preflight.status, 204)
  assert.equal(preflight.headers.get('access-control-allow-origin'), '*')
  assert.match(preflight.headers.get('access-control-allow-methods') ?? '', /GET.*POST.*PUT.*DELETE/)
  assert.match(preflight.headers.get('access-control-allow-headers') ?? '', /Content-Type.*Authorization/)
  assert.equal((await fetch(`${url}/nowhere`)).headers.get('access-control-allow-origin'), '*')
  const strict = await startGateway(t, { 'security.cors_origins': ['http://d.example'] })
  const allowed = await fetch(`${strict.url}/health`, { headers: { origin: 'http://d.example' } })
  assert.equal(allowed.headers.get('access-control-allow-origin'), 'http://d.example')
  assert.equal(allowed.headers.get('vary'), 'Origin')
  const foreign = await fetch(`${strict.url}/health`, { headers: { origin: 'http://e.example' } })
  assert.equal(foreign.headers.get('access-control-allow-origin'), null)
})

test('responses have Date and security headers', async (t) => {
  const { url } = await startGateway(t)
  const { headers } = await fetch(`${url}/health`)
  assert.ok(Math.abs(Date.parse(headers.get('date') ?? '') - Date.now()) < 5_000)
  assert.equal(headers.get('x-content-type-options'), 'nosniff')
  assert.equal(headers.get('cache-control'), 'no-store')
})

test('a registry failure maps to the status of its code, and 503 and 429 have Retry-After', async (t) => {
  const { registry, url } = await startGateway(t)
  const id = addEntity(registry, 1)
  registry.onEntity = async () => fail('node_not_ready', 'not synced yet')
  const notReady = await fetch(`${url}/v1/entities/${id}`)
  assert.equal(notReady.status, 503)
  assert.equal(notReady.headers.get('retry-after'), '5')
  registry.onEntity = async () => fail('storage_unavailable', 'disk write failed')
  assert.equal((await errorOf(await fetch(`${url}/v1/entities/${id}`))).error, 'storage_unavailable')
})

test('an internal error yields 500 without details, and is logged with its stack and request id', async (t) => {
  const { registry, url, log, metrics } = await startGateway(t)
  const id = addEntity(registry, 2)
  registry.onEntity = () => Promise.reject(new Error('secret detail'))
  const response = await fetch(`${url}/v1/entities/${id}`, { headers: { 'x-request-id': 'fault-1' } })
  const { status, error, message } = await errorOf(response)
  assert.deepEqual([status, error], [500, 'internal_error'])
  assert.ok(!message.includes('secret'))
  const line = log.lines.find(({ level }) => level === 'error')
  assert.equal(line?.fields.requestId, 'fault-1')
  const { error: logged } = line?.fields ?? {}
  assert.match(String(logged instanceof Error && logged.stack), /secret detail/)
  assert.equal(metrics.observed('http_request_seconds', { route: '/v1/entities/:id', code: '500' }).length, 1)
})

test('invalid HTTP yields 400 in the common error format, and too many headers yield 431', async (t) => {
  const { port } = await startGateway(t)
  const nonsense = await rawExchange(port, 'hello there\r\n\r\n')
  assert.match(nonsense, /^HTTP\/1.1 400 .*"error":"malformed"/s)
  assert.match(nonsense, /^Date: /m)
  const huge = `GET /health HTTP/1.1\r\nHost: localhost\r\nX-Pad: ${'x'.repeat(20_000)}\r\n\r\n`
  assert.match(await rawExchange(port, huge), /^HTTP\/1.1 431 .*"error":"payload_too_large"/s)
})

test('pipelined requests run one at a time, and stop when the client disconnects', async (t) => {
  const { registry, port } = await startGateway(t)
  const answers: (() => void)[] = []
  registry.onSearch = () =>
    new Promise((resolve) => answers.push(() => resolve(fail('timeout', 'answered by the test'))))
  const socket = connect(port, '127.0.0.1')
  socket.write('GET /v1/search HTTP/1.1\r\nHost: localhost\r\n\r\n'.repeat(100))
  for (let running = 1; running <= 3; running++) {
    await until('the next search', () => answers.length === running)
    // Gives further requests the chance to start.
    for (let turn = 0; turn < 10; turn++) await new Promise((resolve) => setImmediate(resolve))
    assert.equal(answers.length, running)
    if (running < 3) answers.at(-1)?.()
  }
  await within('the end of the connection', new Promise((resolve) => socket.once('close', resolve).resetAndDestroy()))
  const other = await fetch(`http://127.0.0.1:${port}/health`)
  assert.equal(other.status, 200)
  answers.at(-1)?.()
  await fetch(`http://127.0.0.1:${port}/health`)
  assert.equal(answers.length, 3)
})

test('a request whose headers or body arrive too slowly times out', async (t) => {
  const { port } = await startGateway(t, { 'limits.request_timeout_ms': 300 })
  const head = 'POST /v1/search HTTP/1.1\r\nHost: localhost\r\n'
  const slow: Readonly<Record<string, string>> = {
    headers: `${head}X-Pad: `,
    body: `${head}Content-Length: 60000\r\n\r\n{`,
    'chunked body': `${head}Transfer-Encoding: chunked\r\n\r\n1\r\n{\r\n`,
    'body that is too large': `${head}Content-Length: 6000000\r\n\r\n{`,
    'body for no route': `POST /nowhere HTTP/1.1\r\nHost: localhost\r\nContent-Length: 60000\r\n\r\n{`,
    nothing: '',
  }
  const answers = Object.entries(slow).map(async ([what, bytes]) => [
    what,
    (await rawExchange(port, bytes)).slice(9, 12),
  ])
  assert.deepEqual(Object.fromEntries(await Promise.all(answers)), {
    headers: '408',
    body: '408',
    'chunked body': '408',
    'body that is too large': '413',
    'body for no route': '408',
    nothing: '408',
  })
})

test('reads and writes are limited per address with Retry-After, and probes are exempt', async (t) => {
  const { url, metrics } = await startGateway(t, {
    'limits.reads_per_address_per_minute': 3,
    'limits.registrations_per_address_per_minute': 2,
  })
  const statuses = async (count: number, call: () => Promise<Response>) =>
    Promise.all(Array.from({ length: count }, async () => (await call()).status)).then((all) => all.sort())
  assert.deepEqual(await statuses(5, () => fetch(`${url}/v1/info`)), [200, 200, 200, 429, 429])
  let seed = 50
  assert.deepEqual(await statuses(3, () => postJson(`${url}/v1/entities`, registration(seed++))), [201, 201, 429])
  const limited = await fetch(`${url}/v1/info`)
  assert.equal(limited.status, 429)
  assert.ok(Number(limited.headers.get('retry-after')) >= 1)
  assert.equal((await errorOf(limited)).error, 'rate_limited')
  assert.equal((await fetch(`${url}/health`)).status, 200)
  assert.equal(metrics.counted('dropped_total', { queue: 'http', reason: 'reads' }), 3)
  assert.equal(metrics.counted('dropped_total', { queue: 'http', reason: 'writes' }), 1)
})

test('a write of a long text counts as several writes', async (t) => {
  const { registry, url } = await startGateway(t, { 'limits.registrations_per_address_per_minute': 6 })
  const unknown = 'x'.repeat(10_000)
  assert.equal((await postJson(`${url}/v1/entities`, registration(1, { unknown }))).status, 201)
  assert.equal((await postJson(`${url}/v1/entities`, registration(2, { unknown }))).status, 201)
  assert.equal((await postJson(`${url}/v1/entities`, registration(3))).status, 429)
  assert.equal(registry.calls.length, 2)
})

test('an update of an entity with long texts counts as several writes', async (t) => {
  const { registry, url } = await startGateway(t, { 'limits.registrations_per_address_per_minute': 3 })
  const id = addEntity(registry, 1, { unknown: 'x'.repeat(10_000) })
  const headers = { authorization: `Bearer ${SIGNATURE}` }
  const update = () => fetch(`${url}/v1/entities/${id}`, { method: 'PUT', headers, body: '{"summary":"a"}' })
  assert.equal((await update()).status, 200)
  assert.equal((await update()).status, 429)
})

test('only accepted writes count toward the limit of a key', async (t) => {
  const { registry, url } = await startGateway(t, { 'limits.registrations_per_key_per_minute': 2 })
  registry.onOperation = () => fail('signature_invalid', 'forged')
  for (let i = 0; i < 5; i++) assert.equal((await postJson(`${url}/v1/entities`, registration(3))).status, 401)
  registry.onOperation = () => undefined
  assert.equal((await postJson(`${url}/v1/entities`, registration(3))).status, 201)
  registry.known.clear()
  assert.equal((await postJson(`${url}/v1/entities`, registration(3))).status, 201)
  assert.equal((await postJson(`${url}/v1/entities`, registration(3))).status, 429)
  assert.equal((await postJson(`${url}/v1/entities`, registration(4))).status, 201)
})

test('B3: registrations per address and day are limited, and rejected ones do not count', async (t) => {
  const { registry, url } = await startGateway(t, { 'limits.registrations_per_address_per_day': 2 })
  registry.onOperation = () => fail('registry_full', 'full')
  for (let i = 0; i < 5; i++) assert.equal((await postJson(`${url}/v1/entities`, registration(3))).status, 507)
  registry.onOperation = () => undefined
  const statusOf = async (number: number) => (await postJson(`${url}/v1/entities`, registration(number))).status
  assert.deepEqual([await statusOf(3), await statusOf(4), await statusOf(5)], [201, 201, 429])
})

test('B4: the registration policy restricts who can register', async (t) => {
  const statusOf = async (url: string, fields = {}, headers = {}) =>
    (await postJson(`${url}/v1/entities`, registration(3, fields), headers)).status
  const byToken = await startGateway(t, { 'registration.policy': 'token' })
  assert.deepEqual(
    [await statusOf(byToken.url), await statusOf(byToken.url, {}, { authorization: 'Bearer wrong' })],
    [401, 401],
  )
  assert.equal(await statusOf(byToken.url, {}, { authorization: 'Bearer let-me-in' }), 201)
  const rejected = await (await postJson(`${byToken.url}/v1/entities`, registration(3))).json()
  assert.match(rejected.message, /this node requires one for registrations/)
  const publicKey = new Uint8Array(32).fill(9)
  const proof = { developer_public_key: formatKey(publicKey), entity_index: 0, developer_signature: SIGNATURE }
  const developers = [developerIdOf(publicKey)]
  const listed = await startGateway(t, { 'registration.policy': 'developers', 'registration.developers': developers })
  assert.equal(await statusOf(listed.url), 403)
  assert.equal(
    await statusOf(listed.url, { developer_proof: { ...proof, developer_public_key: formatKey(publicKey.fill(8)) } }),
    403,
  )
  assert.equal(await statusOf(listed.url, { developer_proof: proof }), 201)
})

test('concurrent writes of one key count before they complete', async (t) => {
  const { registry, url } = await startGateway(t, { 'limits.registrations_per_key_per_minute': 2 })
  const finish: (() => void)[] = []
  const { register } = registry.entities
  registry.entities.register = async (operation, context) => {
    await new Promise<void>((resolve) => finish.push(resolve))
    return register(operation, context)
  }
  let limited = 0
  const asked = [1, 2, 3, 4, 5].map(async () => {
    const { status } = await postJson(`${url}/v1/entities`, registration(3))
    if (status === 429) limited++
  })
  await until('an answer or a place for each', () => limited + finish.length === 5)
  assert.deepEqual([finish.length, limited], [2, 3])
  for (const go of finish) go()
  await Promise.all(asked)
})

test('the caller is the last X-Forwarded-For address behind a trusted proxy, else the header is ignored', async (t) => {
  const addressSeen = async (trustProxy: boolean) => {
    const { registry, url } = await startGateway(t, { 'http.trust_proxy': trustProxy })
    await postJson(`${url}/v1/entities`, registration(5), { 'x-forwarded-for': '6.6.6.6, 203.0.113.9' })
    return registry.calls[0]?.context?.address
  }
  assert.equal(await addressSeen(true), '203.0.113.9')
  assert.equal(await addressSeen(false), '127.0.0.1')
})

test('behind two trusted proxies, the caller is the address before the last', async (t) => {
  const { registry, url } = await startGateway(t, { 'http.trust_proxy': 2 })
  for (const header of ['6.6.6.6, 203.0.113.9,34.1.1.1', '203.0.113.9', '6.6.6.6, unknown, 34.1.1.1'])
    await postJson(`${url}/v1/entities`, registration(5), { 'x-forwarded-for': header })
  assert.deepEqual(
    registry.calls.map(({ context }) => context?.address),
    ['203.0.113.9', '203.0.113.9', '127.0.0.1'],
  )
})

test('metrics need a token, also from the same machine, and a read token allows nothing else', async (t) => {
  const metricsText = async () => 'rollcall_entities 1\n'
  const { url } = await startGateway(t, {}, { metricsText, drain: () => undefined })
  const call = (path: string, token: string, method = 'GET') =>
    fetch(url + path, { method, headers: { authorization: `Bearer ${token}`, origin: 'http://page.example' } })
  assert.equal((await fetch(`${url}/metrics`)).status, 401)
  assert.equal((await call('/metrics', 'guess')).status, 401)
  const read = await call('/metrics', 'read-only')
  assert.equal(read.status, 200)
  assert.match(read.headers.get('content-type') ?? '', /^text\/plain; version=0\.0\.4/)
  assert.equal(read.headers.get('access-control-allow-origin'), null)
  assert.equal(await read.text(), 'rollcall_entities 1\n')
  const drain = await call('/v1/admin/drain', 'read-only', 'POST')
  assert.equal(drain.status, 403)
  assert.match((await drain.json()).message, /can only read metrics/)
})

test('every response is recorded in metrics by route and code, without ids', async (t) => {
  const { registry, url, metrics } = await startGateway(t)
  const id = addEntity(registry, 6)
  await fetch(`${url}/v1/entities/${id}`)
  await fetch(`${url}/nowhere/${id}`)
  assert.equal(metrics.observed('http_request_seconds', { route: '/v1/entities/:id', code: '200' }).length, 1)
  assert.equal(metrics.observed('http_request_seconds', { route: 'unknown', code: '404' }).length, 1)
})

test('C6: /ready and /health report the reason for not being ready', async (t) => {
  const { registry, url } = await startGateway(t)
  assert.deepEqual(await (await fetch(`${url}/ready`)).json(), { ready: true })
  assert.deepEqual(await (await fetch(`${url}/health`)).json(), { status: 'ok' })
  const reason = 'the clock of this node differs from those of most members'
  registry.ready = { ready: false, reason }
  const response = await fetch(`${url}/ready`)
  assert.equal(response.status, 503)
  const body = await response.json()
  assert.deepEqual([body.error, body.message], ['node_not_ready', reason])
  assert.deepEqual(await (await fetch(`${url}/health`)).json(), { status: 'ok', not_ready: reason })
  const ofDeveloper = `/v1/developers/zns:dev:${'0'.repeat(32)}/entities`
  for (const path of ['/v1/entities', '/v1/tombstones', ofDeveloper, '/v1/categories', '/v1/tags']) {
    assert.equal((await fetch(url + path)).status, 503, path)
  }
})

test('HEAD responds like GET without a body', async (t) => {
  const { url } = await startGateway(t)
  const response = await within(
    'the answer to HEAD',
    new Promise<number | undefined>((resolve, reject) => {
      const request = httpRequest(`${url}/v1/info`, { method: 'HEAD' }, (answer) => {
        answer.resume()
        resolve(answer.statusCode)
      })
      request.on('error', reject)
      request.end()
    }),
  )
  assert.equal(response, 200)
})
