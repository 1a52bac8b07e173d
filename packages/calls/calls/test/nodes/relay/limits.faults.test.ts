/** Callers and agents that misbehave, at two nodes with small limits. The caller is at the node without the tunnel. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { pipeline, Readable } from 'node:stream'
import { after, before, test } from 'node:test'
import type { RunningNode } from '@rollcall/node'
import { WebSocket } from 'ws'
import { until } from '../../../../../../test/e2e/support/wait.ts'
import { removeFolders } from '../../../../../node/node/test/node-kit.ts'
import { type AgentServer, blocks, startAgentServer } from './support/agent-server.ts'
import { errorOf, expose, RELAY, reachable, relayOf } from './support/exposed.ts'
import { addNode } from './support/nodes.ts'
import { exchangeRaw, head, openRaw, readAll } from './support/raw.ts'

const CALL_BYTES = 48 * 1024 * 1024
const LIMITS = [RELAY, `relay.call_bytes=${CALL_BYTES}`, 'relay.agent_open_calls=6', 'relay.caller_open_calls=4']
const nodes: RunningNode[] = []
let server: AgentServer
let agent: Awaited<ReturnType<typeof expose>>
/** Relays of the node with the tunnel, of another, of one with a short idle time, and of one with low rates. */
let home: string
let relay: string
let strict: string
let slow: string
let root: string

before(async () => {
  home = await relayOf(await addNode(nodes, LIMITS))
  relay = await relayOf(await addNode(nodes, LIMITS))
  strict = await relayOf(await addNode(nodes, [RELAY, 'relay.idle_seconds=0.5', 'http.trust_proxy=true']))
  // A busy machine can stall a download for longer than that idle time.
  const rates = ['relay.caller_calls_per_minute=60', 'relay.caller_bytes_per_minute=60000000', 'http.trust_proxy=true']
  slow = await relayOf(await addNode(nodes, [RELAY, ...rates]))
  server = await startAgentServer('agent', {
    '/half': (_, response) => response.write('half', () => response.destroy()),
    '/short': (_, { socket }) => socket?.end('HTTP/1.1 200 OK\r\nContent-Length: 10\r\n\r\nshort'),
    '/two-lengths': (_, { socket }) =>
      socket?.end('HTTP/1.1 200 OK\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\nab'),
    '/odd-status': (_, { socket }) => socket?.end('HTTP/1.1 999 Odd\r\nContent-Length: 0\r\n\r\n'),
    '/status': (_, response, query) =>
      response.writeHead(Number(query.get('is')), { 'content-length': query.get('length') ?? 0 }).end(),
    '/crash': (_, response) => response.destroy(),
    '/early': (_, response) => response.writeHead(413).end('too much'),
    '/headers': (_, response) =>
      response
        .writeHead(307, {
          location: `http://localhost:${server.port}/next?a`,
          'set-cookie': ['id=1; Path=/; Domain=example.org; HttpOnly', 'rollcall_session=2'],
          'service-worker-allowed': '/',
          'rollcall-error': 'agent_offline',
        })
        .end(),
  })
  agent = await expose([nodes[0]?.url ?? ''], server.port, { allow: ['anyone'] })
  root = `${relay}/${agent.id}`
  await reachable(root)
  for (const other of [strict, slow]) await reachable(`${other}/${agent.id}`)
})

after(async () => {
  await agent?.stop()
  server?.close()
  await Promise.all(nodes.map((node) => node.stop()))
  removeFolders()
})

const allClosed = () => until(10_000, 'no open call at the agent', async () => server.open.size === 0)

test('R1: paths with dot segments and targets that name another host are refused', async () => {
  const paths = [
    '/../x',
    '/a/..',
    '/./x',
    '/%2e%2E/x',
    '/.%2e/x',
    '/a%2f..%2fx',
    '/a\\..\\x',
    '/..;/x',
    '/%252e%252e/x',
  ]
  const lines = [
    ...paths.map((path) => `GET /${agent.id}${path}`),
    `GET http://127.0.0.1:${server.port}/x`,
    'OPTIONS *',
  ]
  const before = server.seen.length
  for (const line of lines) assert.match(await exchangeRaw(relay, head(line)), /^HTTP\/1.1 400 .*"malformed"/s, line)
  assert.match(await exchangeRaw(relay, head(`CONNECT 127.0.0.1:${server.port}`)), /^HTTP\/1.1 400 /)
  assert.equal(server.seen.length, before)
  assert.match(await exchangeRaw(relay, head(`GET /${agent.id}/a..b/...`)), /^HTTP\/1.1 404 /)
})

test('an agent is reached only on its exposed port, whatever the request names', async (t) => {
  const other = await startAgentServer('other')
  t.after(other.close)
  const beside = `127.0.0.1:${other.port}`
  for (const path of [`//${beside}/hello`, `/@${beside}/hello`, `/http://${beside}/hello`])
    await exchangeRaw(relay, head(`GET /${agent.id}${path}`))
  const answer = await exchangeRaw(relay, head(`GET /${agent.id}/hello`).replace('Host: relay', `Host: ${beside}`))
  assert.match(answer, /agent$/)
  assert.deepEqual(other.seen, [])
})

test('conflicting and unknown lengths are refused before the agent sees anything', async () => {
  const before = server.seen.length
  for (const headers of [
    ['Content-Length: 5', 'Content-Length: 6'],
    ['Content-Length: 5', 'Transfer-Encoding: chunked'],
    ['Transfer-Encoding: chunked', 'Content-Length: 5'],
    ['Transfer-Encoding: gzip, chunked'],
    ['Content-Length: -5'],
  ]) {
    const answer = await exchangeRaw(relay, `${head(`POST /${agent.id}/upload`, ...headers)}0\r\n\r\n`)
    assert.match(answer, /^HTTP\/1.1 400 .*"malformed"/s, String(headers))
  }
  assert.equal(server.seen.length, before)
})

test('the body of any method stays a body, also with the offer of an upgrade', async () => {
  const inner = 'GET /smuggled HTTP/1.1\r\nHost: a\r\n\r\n'
  const chunked = `${inner.length.toString(16)}\r\n${inner}\r\n0\r\n\r\n`
  const length = `Content-Length: ${inner.length}`
  for (const request of [
    head(`GET /${agent.id}/upload`, 'Transfer-Encoding: chunked') + chunked,
    head(`DELETE /${agent.id}/upload`, length, 'Connection: content-length') + inner,
    head(`POST /${agent.id}/upload`, length, 'Connection: upgrade', 'Upgrade: h2c') + inner,
    head(`GET /${agent.id}/upload`, length, 'Connection: upgrade', 'Upgrade: websocket') + inner,
  ])
    assert.match(await exchangeRaw(relay, request), new RegExp(`\r\n${inner.length} [0-9a-f]{40}`), request)
  assert.ok(!server.seen.includes('/smuggled'))
})

test('an endless upload is refused at the limit, and the agent does not take it for complete', async () => {
  const declared = await exchangeRaw(relay, head(`PUT /${agent.id}/upload`, `Content-Length: ${CALL_BYTES + 1}`))
  assert.match(declared, /^HTTP\/1.1 413 .*relay.call_bytes/s)
  for (const [path, expected] of [
    ['upload', /^HTTP\/1.1 413 .*relay.call_bytes/s],
    ['early', /^HTTP\/1.1 413 .*too much/s],
  ] as const) {
    const socket = await openRaw(
      relay,
      `PUT /${agent.id}/${path} HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n`,
    )
    const chunks = Readable.from(blocks(Infinity)).map((block) => Buffer.from(`10000\r\n${block}\r\n`))
    pipeline(chunks, socket, () => undefined)
    assert.match(await readAll(socket), expected)
  }
  await until(5_000, 'a broken upload', async () => server.seen.includes('upload broken'))
})

test('an endless answer is cut at the limit', async () => {
  let bytes = 0
  const { body } = await fetch(`${root}/download`)
  await assert.rejects(async () => {
    for await (const chunk of body as unknown as AsyncIterable<Uint8Array>) bytes += chunk.length
  })
  assert.ok(bytes > CALL_BYTES / 2 && bytes <= CALL_BYTES, String(bytes))
  await allClosed()
})

test('a reader that stalls holds back only its own answer, and is cut after the idle time', async () => {
  const socket = await openRaw(strict, head(`GET /${agent.id}/download`, 'X-Forwarded-For: 192.0.2.1'))
  const { value: source } = await until(5_000, 'the answer', async () => [...server.open][0]?.socket ?? undefined)
  assert.equal(await (await fetch(`${strict}/${agent.id}/hello`)).text(), 'agent')
  await allClosed()
  // The buffers of three TCP connections hold most of it.
  assert.ok(source.bytesWritten < CALL_BYTES / 2, String(source.bytesWritten))
  socket.destroy()
})

test('an agent that stays silent gives a timeout, and its request is canceled', async () => {
  const error = await errorOf(fetch(`${strict}/${agent.id}/silent`))
  assert.deepEqual([error.summary, /relay.idle_seconds/.test(error.message)], ['504 timeout', true])
  await allClosed()
})

test('R5: a broken answer is never delivered as complete, and its request is not repeated', async () => {
  for (const path of ['/half', '/short']) await assert.rejects(async () => (await fetch(root + path)).text(), path)
  for (const path of ['/crash', '/two-lengths', '/odd-status'])
    assert.equal((await errorOf(fetch(root + path))).summary, '502 call_interrupted', path)
  assert.equal(server.seen.filter((url) => url === '/crash').length, 1)
})

test('open calls are limited per caller at each node, and per agent across nodes', async () => {
  const open = (origin: string, count: number) =>
    Array.from({ length: count }, async () => {
      const socket = await openRaw(origin, head(`GET /${agent.id}/events`))
      await once(socket, 'data')
      return socket
    })
  const sockets = await Promise.all(open(relay, 4))
  assert.match((await errorOf(fetch(`${root}/hello`))).message, /relay.caller_open_calls/)
  sockets.push(...(await Promise.all(open(home, 2))))
  const refused = await errorOf(fetch(`${strict}/${agent.id}/hello`))
  assert.deepEqual([refused.summary, /relay.agent_open_calls/.test(refused.message)], ['429 rate_limited', true])
  for (const socket of sockets) socket.destroy()
  await allClosed()
  await reachable(root)
})

test('a caller beyond its rate of calls is refused, and beyond its rate of bytes slowed', async () => {
  const as = (address: string) => ({ headers: { 'x-forwarded-for': address } })
  const url = `${slow}/${agent.id}`
  const answers = await Promise.all(Array.from({ length: 120 }, () => fetch(`${slow}/no/body`, as('192.0.2.2'))))
  assert.deepEqual([...new Set(answers.map(({ status }) => status))].sort(), [404, 429])
  const startedMs = performance.now()

  for (let part = 0; part < 2; part++)
    await (await fetch(`${url}/download?bytes=31500000`, as('192.0.2.3'))).arrayBuffer()
  // The bucket holds 60 MB and gains 1 MB per second.
  assert.ok(performance.now() - startedMs >= 2_900)
})

test('an agent can set neither cookies nor service workers for others, and its redirects stay below its address', async () => {
  const { status, headers } = await fetch(`${root}/headers`, { redirect: 'manual' })
  assert.deepEqual([status, headers.get('location')], [307, `/${agent.id}/next?a`])
  assert.deepEqual(headers.getSetCookie(), [`id=1; HttpOnly; Path=/${agent.id}`])
  assert.deepEqual([headers.get('service-worker-allowed'), headers.get('rollcall-error')], [null, null])
  assert.match(headers.get('content-security-policy') ?? '', /^sandbox (?!.*same-origin)/)
})

test('answers without a body keep their status and length', async () => {
  for (const [method, status, length] of [
    ['HEAD', 200, '77'],
    ['GET', 304, '77'],
    ['GET', 204, '0'],
    ['POST', 201, '0'],
  ] as const) {
    const response = await fetch(`${root}/status?is=${status}&length=${length}`, { method })
    assert.deepEqual([response.status, await response.text()], [status, ''])
    if (status !== 204) assert.equal(response.headers.get('content-length'), length)
  }
})

test('a node limits its open calls, its tunnels, and the connections of one address', async (t) => {
  const node = await addNode(nodes, [RELAY, 'relay.open_calls=1', 'relay.tunnels=1'])
  const small = await relayOf(node)
  const tunnelUrl = `${node.url.replace('http', 'ws')}/v1/tunnel`
  const first = new WebSocket(tunnelUrl)
  t.after(() => first.terminate())
  await once(first, 'open')
  assert.match(String(await once(new WebSocket(tunnelUrl), 'error')), /429/)
  const request = head(`GET /${agent.id}/events`)
  const { value: open } = await until(10_000, 'an open call', async () => {
    const socket = await openRaw(small, request)
    return String(await once(socket, 'data')).startsWith('HTTP/1.1 200') && socket
  })
  assert.match(await exchangeRaw(small, request), /^HTTP\/1.1 429 .*relay.open_calls/s)
  const idle = await openRaw(small, 'GET')
  assert.equal(await exchangeRaw(small, request), '')
  for (const socket of [open, idle]) socket.destroy()
})
