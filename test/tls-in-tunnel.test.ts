/** If the server answers quickly, Node loses a request that gets a proxy's tunnel before the handshake of TLS has ended. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempDisposableSync } from 'node:fs'
import { createServer } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { after, test } from 'node:test'
import { setDefaultCACertificates } from 'node:tls'
import { promisify } from 'node:util'
import { sendRequest } from '../packages/calls/upstream/src/http/request.ts'
import { proxyFor } from '../packages/clients/client/src/proxy.ts'
import { proxyOptions } from '../packages/clients/client/src/tunnel.ts'
import { startMappingProxy } from './e2e/support/mapping-proxy.ts'
import { selfSigned } from './e2e/support/self-signed.ts'

const folder = mkdtempDisposableSync(join(tmpdir(), 'rollcall-tunnel-'))
const certificate = selfSigned(folder.path, 'node.test')
setDefaultCACertificates([String(certificate.cert)])
const server = createServer(certificate, ({ url }, response) => url === '/silent' || response.end('answer'))
await once(server.listen(0, '127.0.0.1'), 'listening')
const proxy = await startMappingProxy({
  'node.test:443': server.address().port,
  'other.test:443': server.address().port,
})
Object.assign(process.env, { https_proxy: `http://${proxy.address}`, no_proxy: '', NO_PROXY: '' })
after(() => {
  proxy.stop()
  server.close().closeAllConnections()
  folder.remove()
})

const request = (url, onConnect, idleMs) =>
  sendRequest(new URL(url), { route: { proxy: proxyFor(url), via: '' }, headers: {}, onConnect, idleMs })

test("a watcher's request through a tunnel is answered", async () => {
  let isSent = false
  assert.equal(await text(await request('https://node.test', () => (isSent = true))), 'answer')
  assert.ok(isSent)
})

test('a watcher sends nothing before it has accepted the certificate', async () => {
  await assert.rejects(request('https://other.test', assert.fail), { code: 'ERR_TLS_CERT_ALTNAME_INVALID' })
})

test('a request through a tunnel ends if its server is silent', async () => {
  await assert.rejects(request('https://node.test/silent', undefined, 200), /no answer within 0.2 s/)
})

test("a client's socket gets its tunnel only after the handshake", async () => {
  const open = (url) => promisify(proxyOptions(url).createConnection)({})
  const socket = await open('wss://node.test')
  assert.equal(socket.authorized, true)
  socket.destroy()
  await assert.rejects(open('wss://other.test'), /altnames.*through the proxy/)
})
