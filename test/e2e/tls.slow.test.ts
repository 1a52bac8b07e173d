/** A node that serves HTTPS itself. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises'
import { request } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { WebSocket } from 'ws'
import { NodeProcess } from './support/node-process.ts'
import { exchangeBytes } from './support/raw-bytes.ts'
import { selfSigned } from './support/self-signed.ts'
import { until } from './support/wait.ts'

/** Sends a request on a new connection that trusts only this certificate. Returns the status and the body. */
const get = async (url: string, ca: string, headers: Record<string, string> = {}): Promise<string> => {
  const [response] = await once(request(url, { ca, headers, agent: false }).end(), 'response')
  return `${response.statusCode} ${await text(response)}`
}

test('a running node uses a renewed certificate and keeps its connections', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'rollcall-tls-'))
  let node: NodeProcess | undefined
  t.after(async () => {
    await node?.kill()
    await rm(folder, { recursive: true })
  })
  await mkdir(join(folder, 'renewed'))
  const [first, renewed] = [selfSigned(folder), selfSigned(join(folder, 'renewed'))]
  if (first === undefined || renewed === undefined) return t.skip('openssl is not installed')
  const settings = [`http.tls_certificate_file=${first.certFile}`, `http.tls_key_file=${first.keyFile}`]
  node = await new NodeProcess({ name: 'tls', dataDir: join(folder, 'data'), settings, join: [] }).start()
  assert.match(node.url, /^https:/)
  assert.equal(await get(`${node.url}/ready`, first.cert), '200 {"ready":true}')
  const socket = new WebSocket(`${node.url.replace('http', 'ws')}/v1/ws/activity`, { ca: first.cert })
  await once(socket, 'open')

  const proofUrl = `${node.url}/.well-known/zynd-registry.json`
  const before = await get(proofUrl, first.cert)
  await rename(renewed.certFile, first.certFile)
  await rename(renewed.keyFile, first.keyFile)
  const { value: after } = await until(20_000, 'renewed certificate', () => get(proofUrl, renewed.cert))
  const fingerprint = (proof: string): string | undefined => /"tls_spki_fingerprint":"(sha256:\w+)"/.exec(proof)?.[1]
  assert.ok(fingerprint(before) !== undefined && fingerprint(after) !== undefined)
  assert.notEqual(fingerprint(after), fingerprint(before))
  await assert.rejects(get(proofUrl, first.cert), /self-signed/)
  assert.equal(socket.readyState, WebSocket.OPEN)
  socket.terminate()

  assert.match(await get(`${node.url}/ready`, renewed.cert, { connection: 'Upgrade', upgrade: 'h2c' }), /^200/)
  await exchangeBytes(Number(new URL(node.url).port), 'GET /ready HTTP/1.1\r\nHost: localhost\r\n\r\n')
  assert.match(await get(`${node.url}/ready`, renewed.cert), /^200/, 'plain HTTP has no effect')
  assert.deepEqual(node.faults, [])
})
