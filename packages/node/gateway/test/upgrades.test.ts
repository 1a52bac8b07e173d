import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect } from 'node:net'
import { test } from 'node:test'
import { parseUpgradeRoute } from '../src/sockets/upgrade-route.ts'
import { addEntity, startGateway } from './support/harness.ts'
import { rawExchange, writeThenReset } from './support/raw-http.ts'
import { rejectedUpgrade, SocketClient } from './support/socket-client.ts'
import { until, within } from './support/within.ts'

const KEY = 'Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n'
const upgrade = (headers: string, line = 'GET /v1/heartbeat') =>
  `${line} HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n${headers}\r\n`

test('the documented probe gets 101 without authentication (zynd-wire §6.2)', async (t) => {
  const { port } = await startGateway(t)
  const answer = await rawExchange(
    port,
    upgrade(`${KEY}Sec-WebSocket-Version: 13\r\nX-Request-Id: probe-1\r\n`),
    /\r\n\r\n/,
  )
  assert.match(answer, /^HTTP\/1.1 101 /)
  assert.match(answer, /X-Request-Id: probe-1\r\n/)
})

test('a handshake with a missing key, version or wrong method is rejected in the common error format', async (t) => {
  const { port } = await startGateway(t)
  const noKey = await rawExchange(port, upgrade('Sec-WebSocket-Version: 13\r\n'))
  assert.match(noKey, /^HTTP\/1.1 400 .*"error":"malformed"/s)
  const noVersion = await rawExchange(port, upgrade(KEY))
  assert.match(noVersion, /^HTTP\/1.1 426 .*Sec-WebSocket-Version: 13.*"error":"protocol_incompatible"/s)
  const post = await rawExchange(port, upgrade(`${KEY}Sec-WebSocket-Version: 13\r\n`, 'POST /v1/heartbeat'), /}$/)
  assert.match(post, /^HTTP\/1.1 405 .*Allow: GET/is)
})

test('a request that offers an upgrade and is no handshake is answered as usual (RFC 9110 §7.8)', async (t) => {
  const { registry, port } = await startGateway(t)
  const body = '{"query":"stocks"}'
  const bodies = [
    `Content-Length: ${body.length}\r\n\r\n${body}`,
    `Transfer-Encoding: chunked\r\n\r\n${body.length.toString(16)}\r\n${body}\r\n0\r\n\r\n`,
  ]
  for (const protocol of ['h2c', 'TLS/1.2', 'websocket']) {
    const headers = `Host: localhost\r\nConnection: Upgrade, HTTP2-Settings\r\nUpgrade: ${protocol}\r\nHTTP2-Settings: AAMAAABk\r\n`
    for (const line of ['POST /v1/search', 'GET /v1/search?q=stocks']) {
      for (const rest of bodies) {
        const answer = await rawExchange(port, `${line} HTTP/1.1\r\n${headers}${rest}`, /}$/)
        assert.match(answer, /^HTTP\/1.1 200 .*"total_found":0/s, line + headers + rest)
        assert.equal(registry.searches.pop()?.text, 'stocks')
      }
    }
  }
})

test('a client that disconnects during the registry lookup leaves no socket open', async (t) => {
  const { registry, ws, metrics, log } = await startGateway(t)
  const id = addEntity(registry, 1)
  let release = () => {}
  registry.onEntity = (asked) => {
    const view = registry.known.get(asked)
    return new Promise((resolve) => {
      release = () => {
        if (view !== undefined) resolve({ ok: true, value: view })
      }
    })
  }
  const client = new SocketClient(`${ws}/v1/entities/${id}/ws`)
  const before = release
  await until('the question', () => release !== before)
  client.ws.terminate()
  await client.closed.catch((error: Error) => assert.match(error.message, /before the connection/))
  release()
  registry.onEntity = () => undefined
  await SocketClient.open(`${ws}/v1/entities/${id}/ws`)
  await until('the dead one to be gone', () => metrics.gauged('sessions', { kind: 'zynd' }) === 1)
  assert.deepEqual(
    log.lines.filter(({ level }) => level === 'error'),
    [],
  )
})

test('a connection reset during a rejected upgrade affects only that connection', async (t) => {
  const { port, url } = await startGateway(t)
  for (const path of ['/nowhere', `/v1/entities/zns:${'0'.repeat(32)}/ws`]) {
    const request = upgrade(`${KEY}Sec-WebSocket-Version: 13\r\n`, `GET ${path}`)
    for (let i = 0; i < 400; i++) await writeThenReset(port, request)
  }
  assert.equal((await fetch(`${url}/health`)).status, 200)
})

test('an internal error during the upgrade yields 500 and is logged', async (t) => {
  const { registry, ws, log } = await startGateway(t)
  const id = addEntity(registry, 2)
  registry.onEntity = () => Promise.reject(new Error('broken'))
  const { status, body } = await rejectedUpgrade(`${ws}/v1/entities/${id}/ws`)
  assert.deepEqual([status, body.error], [500, 'internal_error'])
  assert.ok(log.lines.some(({ level }) => level === 'error'))
})

test('sockets per address are limited, and closing one frees its place', async (t) => {
  const { registry, ws } = await startGateway(t, { 'limits.sockets_per_address': 2 })
  const id = addEntity(registry, 3)
  const path = `${ws}/v1/entities/${id}/ws`
  const first = await SocketClient.open(path)
  await SocketClient.open(`${ws}/v1/session`)
  const rejected = await rejectedUpgrade(path)
  assert.deepEqual([rejected.status, rejected.body.error], [429, 'rate_limited'])
  assert.equal(rejected.headers['retry-after'], '30')
  first.close()
  await within('the close', first.closed)
  await SocketClient.open(path)
})

test('socket upgrades count toward the read limit', async (t) => {
  const { ws } = await startGateway(t, { 'limits.reads_per_address_per_minute': 2 })
  const path = `${ws}/v1/entities/zns:${'0'.repeat(32)}/ws`
  const statuses = []
  for (let i = 0; i < 4; i++) statuses.push((await rejectedUpgrade(path)).status)
  assert.deepEqual(statuses, [404, 404, 429, 429])
})

test('a request does not wait for a crowd of upgrades that have arrived before it', async (t) => {
  const { port } = await startGateway(t, { 'limits.sockets_per_address': 0, 'limits.reads_per_address_per_minute': 0 })
  const sockets = Array.from({ length: 300 }, () => connect(port, '127.0.0.1').on('error', () => undefined))
  const answerTo = (socket, request) => {
    socket.write(request)
    return within('an answer', once(socket, 'data'), 30_000).then(String)
  }
  try {
    // The node has accepted all connections after this, so it reads their next requests together.
    await Promise.all(sockets.map((socket) => answerTo(socket, 'HEAD /health HTTP/1.1\r\nHost: localhost\r\n\r\n')))
    const [reader, ...crowd] = sockets
    const handshake = upgrade(`${KEY}Sec-WebSocket-Version: 13\r\n`)
    const upgrades = crowd.map((socket) => answerTo(socket, handshake))
    const read = answerTo(reader, 'GET /v1/entities HTTP/1.1\r\nHost: localhost\r\n\r\n')
    assert.match(await Promise.race([read, Promise.all(upgrades).then(() => 'all upgrades')]), /^HTTP\/1.1 200 /)
    for (const answer of await Promise.all(upgrades)) assert.match(answer, /^HTTP\/1.1 101 /)
  } finally {
    for (const socket of sockets) socket.destroy()
  }
})

test('upgrade URLs select the socket type', () => {
  const kindOf = (url: string) => {
    const route = parseUpgradeRoute(url)
    return route === undefined ? undefined : [route.kind, route.id, route.query.get('ack')]
  }
  assert.deepEqual(kindOf('/v1/session'), ['native', '', null])
  assert.deepEqual(kindOf('//v1//heartbeat/?ack=1'), ['documented', '', '1'])
  assert.deepEqual(kindOf('/v1/ws/activity'), ['activity', '', null])
  assert.deepEqual(kindOf('/v1/entities/zns%3Asvc%3Aab/ws?ack=1'), ['zynd', 'zns:svc:ab', '1'])
  for (const url of ['/', '', '/v1/entities//ws', '/v1/entities/a/b/ws', '/v1/entities/%/ws', '/constructor']) {
    assert.equal(kindOf(url), undefined, url)
  }
})
