import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { connect } from 'node:net'
import { pipeline } from 'node:stream'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { ConnectionPool, readUpTo, send } from '../src/index.ts'

const { signal } = new AbortController()
const direct = { signal, proxyVariables: {} }

const listen = async (t, answer) => {
  const server = createServer(answer)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close().closeAllConnections())
  return { server, port: server.address().port, url: `http://127.0.0.1:${server.address().port}` }
}

/** Notes what it is asked for, and opens tunnels only to this port on loopback. */
const proxyTo = async (t, port, accepted = '200 OK') => {
  const asked = []
  const { server, url } = await listen(t, (request, response) => asked.push(request.url) && response.end('handed over'))
  server.on('connect', (request, socket) => {
    asked.push(`CONNECT ${request.url}`)
    if (request.url !== `127.0.0.1:${port}`) return socket.end('HTTP/1.1 403 Forbidden\r\n\r\n')
    socket.write(`HTTP/1.1 ${accepted}\r\n\r\n`)
    pipeline(socket, connect(port, '127.0.0.1'), socket, () => undefined)
  })
  return { asked, proxyVariables: { HTTP_PROXY: url, HTTPS_PROXY: url, NO_PROXY: '<-loopback>' } }
}

test('behind a proxy, a request with a rule goes to the address that was checked, or nowhere', async (t) => {
  const { port } = await listen(t, (request, response) => response.end(request.headers.host))
  const { asked, proxyVariables } = await proxyTo(t, port)
  const request = { signal, proxyVariables, resolve: async () => [{ address: '127.0.0.1', family: 4 }] }
  const url = `http://agent.example:${port}/`
  assert.equal(await text((await send({ ...request, url, isAllowed: () => true })).body), `agent.example:${port}`)
  for (const refused of [url, `https://agent.example:${port}/`, `http://127.0.0.1:${port}/`])
    await assert.rejects(send({ ...request, url: refused, isAllowed: () => false }), { code: 'PRIVATE_ADDRESS' })
  assert.deepEqual(asked, [`CONNECT 127.0.0.1:${port}`])
})

test('without a rule, the proxy looks the name up, and its refusal names it', async (t) => {
  const { asked, proxyVariables } = await proxyTo(t, 0)
  assert.equal(
    await text((await send({ url: 'http://hooks.example/a?b', signal, proxyVariables })).body),
    'handed over',
  )
  await assert.rejects(send({ url: 'https://hooks.example/secret', signal, proxyVariables }), {
    code: 'PROXY_403',
    mayHaveArrived: false,
    message: /refused the tunnel with status 403 \(through the proxy http:\S+ of HTTPS_PROXY\)$/,
  })
  assert.deepEqual(asked, ['http://hooks.example/a?b', 'CONNECT hooks.example:443'])
})

test('any 2xx opens a tunnel, whatever it says about a body', async (t) => {
  const { port, url } = await listen(t, (_, response) => response.end('through'))
  for (const accepted of ['201 Created\r\nContent-Length: 5', '204 No Content', '299 Fine']) {
    const { proxyVariables } = await proxyTo(t, port, accepted)
    assert.equal(await text((await send({ url, signal, proxyVariables, isAllowed: () => true })).body), 'through')
  }
})

test('the rule holds for a request that names a pool', async (t) => {
  const { url } = await listen(t, (_, response) => response.end())
  const pool = new ConnectionPool()
  t.after(() => pool.close())
  await text((await send({ ...direct, url, pool })).body)
  await assert.rejects(send({ ...direct, url, pool, isAllowed: () => false }), { code: 'PRIVATE_ADDRESS' })
})

test('only a repeatable request is sent again after a reset, and an error tells if it may have arrived', async (t) => {
  let requests = 0
  const { url, server } = await listen(t, (_, response) => (++requests % 2 === 1 ? response.destroy() : response.end()))
  const pool = new ConnectionPool()
  t.after(() => pool.close())
  assert.equal((await send({ ...direct, url, pool, isRepeatable: true })).status, 200)
  await assert.rejects(send({ ...direct, url, pool }), { code: 'ECONNRESET', mayHaveArrived: true })
  assert.equal(requests, 3)
  server.close().closeAllConnections()
  await assert.rejects(send({ ...direct, url, pool }), { code: 'ECONNREFUSED', mayHaveArrived: false })
})

test('a pool soon closes the connection of a request that cannot be repeated, and lends it no older one', async (t) => {
  const sockets = []
  const { url, server } = await listen(t, ({ socket }, response) => sockets.push(socket) && response.end())
  server.keepAliveTimeout = 600_000
  const pool = new ConnectionPool()
  t.after(() => pool.close())
  await text((await send({ ...direct, url, pool, isRepeatable: true })).body)
  await text((await send({ ...direct, url, pool })).body)
  if (!sockets[1].destroyed) await once(sockets[1], 'close', { signal: AbortSignal.timeout(15_000) })
  assert.equal(sockets[0].destroyed, false)
})

test('an abort ends a request that is still connecting', async () => {
  const stop = new AbortController()
  const resolve = () => new Promise(() => stop.abort())
  await assert.rejects(send({ ...direct, url: 'http://slow.example/', resolve, signal: stop.signal }), {
    code: 'ABORT_ERR',
  })
})

test('a body beyond the limit is not read to its end', async (t) => {
  const { url } = await listen(t, (_, response) => response.write('x'.repeat(100)))
  assert.equal(await readUpTo((await send({ ...direct, url })).body, 99), undefined)
})
