/** An HTTP API with an OpenAPI document, called through a node. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { company, eventually } from './support/company.ts'

const { cluster, b, payments, support, listed, callable, watch, editor, editorOf, plainOf, atEnd } = await company()

const parameter = (place, name) => ({ name, in: place, schema: { type: 'string' } })
const BODY = { requestBody: { content: { 'application/json': {} } } }
const parameters = [parameter('query', 'q'), parameter('header', 'x-note'), parameter('cookie', 'c')]
const PATHS = {
  '/orders/{id}': {
    get: { operationId: 'get_order', parameters: [...parameters, parameter('header', 'X-Key')] },
    put: { operationId: 'put_order', ...BODY },
    delete: { operationId: 'delete_order', ...BODY },
  },
}
const documentOf = (more) => JSON.stringify({ openapi: '3.1.0', info: { title: 'Orders' }, paths: PATHS, ...more })

/** Answers a call with what it has got, unless `answers` has its path. */
const startApi = async (answers = {}) => {
  const api = { document: documentOf(), requests: [], calls: [] }
  const http = createServer(async (request, response) => {
    const { method, url, headers } = request
    const got = { method, url, headers, body: await text(request) }
    api.requests.push(got)
    if (url.includes('/orders/')) api.calls.push(got)
    if (Object.hasOwn(answers, url)) return answers[url](response, got)
    if (url === '/openapi.json') return response.end(api.document, method === 'GET' ? api.onDocument : undefined)
    if (!url.includes('/orders/')) return response.writeHead(404).end()
    response.setHeader('content-type', 'application/json').end(got.body || '{"ok":true}')
  })
  await once(http.listen(0, '127.0.0.1'), 'listening')
  const close = () => http.close().closeAllConnections()
  atEnd(close)
  return Object.assign(api, { close, url: `http://127.0.0.1:${http.address().port}` })
}
const redirect = (status, location) => (response) => response.writeHead(status, { location }).end()

const offer = async (name, api, members) => {
  const entry = { name, url: api.url, openapi: `${api.url}/openapi.json`, callable: ['*_order'], ...members }
  const watcher = await watch([entry])
  await callable(`payments/${name}:get_order`)
  return { ...watcher, entry }
}

const post = async (path, body, token = support, method = 'POST') => {
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' }
  return (await fetch(b.url + path, { method, headers, body })).text()
}
const callText = (id, values, token) => post('/v1/calls', `{"id":"payments/${id}","arguments":${values}}`, token)
const call = async (id, values, token) => JSON.parse(await callText(id, JSON.stringify(values), token))
const logged = ({ problems }, pattern) => eventually(pattern, () => problems.some((line) => pattern.test(line)))

test('only the named operations run, at each entrance', async () => {
  const api = await startApi()
  const watcher = await offer('named', api, { callable: ['get_*', 'put_order', 'typo'] })
  await logged(watcher, /no operation .* "typo"/)
  assert.deepEqual((await call('named:get_order', { id: 7 })).result.structuredContent, { ok: true })
  const { structuredContent } = await (await editor(support)).call('payments/named:get_order', { id: 7 })
  assert.deepEqual(structuredContent, { ok: true })
  assert.equal((await call('named:delete_order', { id: 7 })).ran, 'no')
  for (const mode of ['legacy', 'auto']) {
    const { client } = await editorOf('named', { mode })
    assert.deepEqual(
      (await client.listTools()).tools.map(({ name }) => name),
      ['get_order', 'put_order'],
    )
    assert.deepEqual((await client.callTool({ name: 'get_order', arguments: { id: 7 } })).structuredContent, {
      ok: true,
    })
    await assert.rejects(client.callTool({ name: 'delete_order', arguments: { id: 7 } }))
  }
  assert.deepEqual(
    api.calls.map(({ method }) => method),
    ['GET', 'GET', 'GET', 'GET'],
  )

  watcher.want([{ ...watcher.entry, callable: ['put_order'] }])
  assert.equal((await call('named:get_order', { id: 7 })).ran, 'no')
})

test('large integers keep their digits, and the body of a DELETE arrives', async () => {
  const api = await startApi()
  await offer('digits', api)
  const answer = await callText('digits:delete_order', '{"id":9007199254740993,"body":{"n":1311768467463790321}}')
  assert.equal(api.calls[0].url, '/orders/9007199254740993')
  assert.match(answer, /"structuredContent":\{"n":1311768467463790321\}/)
})

test('whatever its arguments, a call arrives with them as text, or is refused unsent', async () => {
  const api = await startApi()
  await offer('hostile', api, { url: `${api.url}/v1/?key=mine`, headers: { 'X-Key': 'mine' } })
  const pieces = [
    ...'./\\?#&=;,+% "\r\n\0\t{}@:é😀a',
    '..',
    '%2e',
    '%2F',
    '{id}',
    '$&',
    '\ud800',
    'key=x',
    '\r\nx-key: x',
  ]
  const hostile = fc.array(fc.constantFrom(...pieces), { maxLength: 4 }).map((all) => all.join(''))
  const places = fc.constantFrom('id', 'q', 'x-note', 'c')
  let sent = 0
  await fc.assert(
    fc.asyncProperty(places, hostile, async (place, value) => {
      const values = { id: '7', q: 'q', 'x-note': 'n', c: 'c', [place]: value }
      api.calls.length = 0
      api.requests.length = 0
      const answer = await call('hostile:get_order', values)
      if (answer.ran === 'no') return assert.deepEqual(api.calls, [])
      assert.deepEqual([answer.result?.isError, api.calls.length], [undefined, 1], JSON.stringify(answer))
      const [{ url, headers }] = api.calls
      const [, id, query] = /^\/v1\/orders\/([^/\\?#]+)\?key=mine&q=([^&#+]*)$/.exec(url)
      const [, cookie] = /^c=([^;, "]*)$/.exec(headers.cookie)
      const [got, q, c] = [id, query, cookie].map(decodeURIComponent)
      assert.deepEqual({ id: got, q, c, 'x-note': headers['x-note'] }, values)
      assert.doesNotMatch(got, /(?:^|[/\\])\.\.(?:[/\\]|$)/)
      assert.equal(headers['x-key'], 'mine')
      sent++
    }),
    { seed: 1, numRuns: 200 * Number(process.env.ROLLCALL_TEST_DEPTH ?? 1) },
  )
  assert.ok(sent > 100, `only ${sent} calls were sent`)
  assert.match((await call('hostile:get_order', { id: 7, 'X-Key': 'x' })).message, /unknown argument/)
})

test('an HTTP error is an error of the tool, without the secrets that it quotes', async () => {
  const refuse = (response, { headers }) => response.writeHead(403).end(`not for ${headers.authorization}`)
  const api = await startApi({ '/orders/7': refuse })
  await offer('errors', api, { headers: { Authorization: 'Bearer made-up-4711' } })
  const { result } = await call('errors:get_order', { id: 7 })
  assert.deepEqual([result.isError, result.content[0].text], [true, 'HTTP 403 Forbidden\n\nnot for …'])
})

test('a request is sent once, and its failure says whether it has run', async () => {
  const api = await startApi({
    '/orders/lost': (response) => response.destroy(),
    '/orders/moved': redirect(303, '/orders/7'),
  })
  await offer('once', api)
  assert.equal((await call('once:put_order', { id: 'lost' })).ran, 'maybe')
  assert.match((await call('once:put_order', { id: 'moved' })).result.content[0].text, /^HTTP 303/)
  assert.equal(api.calls.length, 2)
  api.close()
  assert.equal((await call('once:put_order', { id: 7 })).ran, 'no')
})

test('neither servers, a $ref nor a redirect sends anything to another host', async () => {
  const other = await startApi()
  const away = redirect(307, `${other.url}/openapi.json`)
  const api = await startApi({ '/': away, '/orders/7': away, '/away.json': away })
  const outside = { get: { parameters: [{ $ref: `${other.url}/openapi.json#/a` }] } }
  api.document = documentOf({ servers: [{ url: other.url }], paths: { ...PATHS, '/late_order': outside } })
  const watcher = await offer('hosts', api)
  await logged(watcher, /left out get_late_order: .*leads out of the document/)
  assert.equal((await call('hosts:get_order', { id: 7 })).result.isError, true)
  watcher.want([{ ...watcher.entry, openapi: `${api.url}/away.json` }])
  await logged(watcher, /document redirects to another origin/)
  assert.match((await call('hosts:get_order', { id: 8 })).message, /has not been read yet|not callable/)
  assert.deepEqual(other.requests, [])
})

test("the document gets the entry's headers only at the origin of the API", async () => {
  const [api, other] = [await startApi(), await startApi()]
  const headers = { 'x-key': 'own', 'x-caller': `\${caller.id}` }
  await offer('near', api, { headers })
  await offer('far', api, { headers, openapi: `${other.url}/openapi.json` })
  const sentTo = ({ requests }) => requests.find(({ url }) => url === '/openapi.json').headers
  assert.equal(sentTo(api)['x-key'], 'own')
  assert.deepEqual([sentTo(other)['x-key'], sentTo(other)['x-caller']], [undefined, undefined])
})

test("a call runs with its caller's own key", async () => {
  const api = await startApi()
  await offer('keyed', api, { headers: { 'X-Key': `\${caller.secret}` } })
  assert.equal((await call('keyed:get_order', { id: 7 })).error, 'login_required')
  for (const [token, key] of [
    [support, 'key-of-support'],
    [payments, 'key-of-payments'],
  ]) {
    await post('/v1/connections', JSON.stringify({ service: 'payments/keyed', key }), token)
    await call('keyed:get_order', { id: 7 }, token)
    assert.equal(api.calls.at(-1).headers['x-key'], key)
  }
})

test('a key that the API refuses with 401 shows as refused, also after the open document is read again', async () => {
  const api = await startApi({ '/orders/7': (response) => response.writeHead(401).end() })
  await offer('refusing', api, { headers: { 'X-Key': `\${caller.secret}` }, interval: '1s', refresh: '5s' })
  for (const token of [support, payments]) {
    await post('/v1/connections', JSON.stringify({ service: 'payments/refusing', key: 'key-that-has-ended' }), token)
    assert.equal((await call('refusing:get_order', { id: 7 }, token)).error, 'login_required')
    const readings = () => api.requests.filter(({ url }) => url === '/openapi.json').length
    const before = readings()
    await eventually('two readings', async () => readings() > before + 1)
    const { stdout } = await cluster.command('info payments/refusing', { ROLLCALL_TOKEN: token })
    assert.match(stdout, /^for you +Your key no longer works there\. Connect it again\./m)
  }
})

test('a changed document changes the tools, and a broken one keeps them', async () => {
  const api = await startApi()
  const watcher = await offer('changing', api, { interval: '1s', refresh: '5s' })
  api.document = '{"swagger":"2.0"}'
  await logged(watcher, /its OpenAPI document is Swagger 2\.0/)
  assert.ok((await call('changing:get_order', { id: 7 })).result)
  api.document = documentOf({ paths: { '/orders/new': { post: { operationId: 'new_order' } } } })
  await callable('payments/changing:new_order')
  assert.ok((await call('changing:new_order', {})).result)
  assert.equal((await call('changing:get_order', { id: 7 })).ran, 'no')
})

test('the service follows its file, and is down when the API dies', async () => {
  const api = await startApi()
  const file = join(cluster.folder, 'orders.json')
  const watcher = await watch([
    { name: 'filed', url: api.url, openapi: 'orders.json', callable: ['*'], interval: '1s', refresh: '24h' },
  ])
  await logged(watcher, /cannot be read \(ENOENT\)/)
  writeFileSync(file, documentOf())
  await callable('payments/filed:get_order')
  writeFileSync(file, documentOf({ paths: { '/orders/new': { post: {} } } }))
  await callable('payments/filed:post_orders_new')
  api.close()
  await listed('filed', 0)
  const definition = await post('/v1/tools/definition?id=payments/filed:post_orders_new', undefined, support, 'GET')
  assert.equal(JSON.parse(definition).callable, false)
})

test('doctor asks the API itself, and runs no operation', async () => {
  const api = await startApi()
  await offer('examined', api)
  const diagnosis = () => post('/v1/calls/diagnosis', '{"service":"payments/examined"}', payments)
  assert.match(await diagnosis(), /its API answers \(HTTP 404\)/)
  assert.deepEqual(api.calls, [])
  api.close()
  assert.match(await diagnosis(), /is unreachable/)
})

test('an approval does not cover another operation that takes the name', async () => {
  const api = await startApi()
  const at = (path) => documentOf({ paths: { [path]: { post: { operationId: 'get_order' } } } })
  api.document = at('/orders/first')
  await offer('approved', api, { interval: '1s', refresh: '2s' })
  const admin = { ROLLCALL_TOKEN: await cluster.mint('--scope admin') }
  await cluster.command('service approval on', admin)
  assert.ok((await call('approved:get_order', {})).result)
  const atOwnAddress = () => plainOf('approved').ask('tools/call', { name: 'get_order' })
  assert.ok((await atOwnAddress()).result)
  api.document = at('/orders/second')
  // These calls come before the news has reached the callers' node, so only the watcher can refuse them.
  await new Promise((resolve) => (api.onDocument = resolve))
  for (let round = 0; round < 3; round++) await Promise.all([atOwnAddress(), call('approved:get_order', {})])
  assert.equal((await call('approved:get_order', {})).ran, 'no')
  assert.ok(api.calls.every(({ url }) => url === '/orders/first'))
})
