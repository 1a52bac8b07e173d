import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import type { Mesh } from '@rollcall/core'
import { type NodeId, nodeIdOf } from '@rollcall/protocol'
import { addPeer } from '../src/add-peer.ts'
import { PinoLog } from '../src/telemetry/index.ts'
import { openTls, spkiFingerprintOf } from '../src/tls-files.ts'

/** Created with openssl, as was the fingerprint. */
const CERTIFICATE = `-----BEGIN CERTIFICATE-----
MIIBRDCB96ADAgECAhRxm+W67iVCNjMEr5WsR8Wnl+MrtzAFBgMrZXAwFzEVMBMG
A1UEAwwMbm9kZS5leGFtcGxlMCAXDTI2MTEyMjAzMjY1OVoYDzIxMjYxMDI5MDMy
NjU5WjAXMRUwEwYDVQQDDAxub2RlLmV4YW1wbGUwKjAFBgMrZXADIQD0EjHFqG16
gqpikpiJCMDM6LYWbJuE7ynqaDsbaqWoJqNTMFEwHQYDVR0OBBYEFKFzz+iiBP9g
s/kc+sTgRlWYb8VzMB8GA1UdIwQYMBaAFKFzz+iiBP9gs/kc+sTgRlWYb8VzMA8G
A1UdEwEB/wQFMAMBAf8wBQYDK2VwA0EA4YCJZxKomrddEhLxpcphCRdHjZ2t5JnQ
2dcVwglIskIxUDpurmSC/aHe+Zk3BCO1k/FIOJsp/Nru0Kl2UWamAA==
-----END CERTIFICATE-----`

test('the fingerprint of a certificate equals that of openssl', () => {
  assert.equal(
    spkiFingerprintOf(CERTIFICATE),
    'sha256:ff8510cb43a261dd03b0e29334cb4fe54d422a29bd719e6bcfe784126511c85a',
  )
  assert.throws(() => spkiFingerprintOf('no certificate'))
})

test('a certificate with the key of another one is rejected', (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'rollcall-tls-'))
  t.after(() => rmSync(folder, { recursive: true }))
  const [tlsCertificateFile, tlsKeyFile] = [join(folder, 'cert.pem'), join(folder, 'key.pem')]
  writeFileSync(tlsCertificateFile, CERTIFICATE)
  const others = [generateKeyPairSync('ed25519'), generateKeyPairSync('ec', { namedCurve: 'P-256' })]
  for (const { privateKey } of others) {
    writeFileSync(tlsKeyFile, privateKey.export({ format: 'pem', type: 'pkcs8' }))
    const open = () => openTls({ tlsCertificateFile, tlsKeyFile }, new PinoLog({ level: 'error', format: 'json' }))
    assert.throws(open, /key\.pem is not the key of .*cert\.pem/)
  }
})

test('a TLS file that is not PEM is named in the error', (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'rollcall-tls-'))
  t.after(() => rmSync(folder, { recursive: true }))
  const [tlsCertificateFile, tlsKeyFile] = [join(folder, 'cert.pem'), join(folder, 'key.pem')]
  const open = () => openTls({ tlsCertificateFile, tlsKeyFile }, new PinoLog({ level: 'error', format: 'json' }))
  writeFileSync(tlsCertificateFile, '')
  writeFileSync(tlsKeyFile, '')
  assert.throws(open, /cert\.pem is not a certificate in PEM format/)
  writeFileSync(tlsCertificateFile, CERTIFICATE)
  assert.throws(open, /key\.pem is not a private key/)
})

test('a peer address must contain the id of another node', () => {
  const [own, other] = [1, 2].map((byte) => nodeIdOf(new Uint8Array(32).fill(byte)))
  assert.ok(own !== undefined && other !== undefined)
  const learnt: (readonly [NodeId, readonly string[]])[] = []
  const mesh = { nodeId: own, learn: (peer: NodeId, to: readonly string[]) => void learnt.push([peer, to]) } as Mesh
  const at = (id: string): string => `/dns4/node-b/tcp/9001/ws/p2p/${id}`
  assert.deepEqual(addPeer(mesh, at(other)), { ok: true, value: other })
  for (const bad of ['/dns4/node-b/tcp/9001/ws', at('nobody'), at(own), `/dns4/node-b/udp/1/p2p/${other}`, '']) {
    const rejected = addPeer(mesh, bad)
    assert.ok(!rejected.ok && rejected.code === 'validation_failed', bad)
  }
  assert.deepEqual(learnt, [[other, [at(other)]]])
})
