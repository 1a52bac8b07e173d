/** Standard libraries verify signatures of an agent with the key set that a node gives. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { nobleSigner, RollcallClient, signedFetch } from '@rollcall/client'
import { base64Url, utf8 } from '@rollcall/protocol'
import { Cluster } from '../e2e/support/node-process.ts'
import { npmPackage } from './support/npm-package.ts'

interface KeySet {
  readonly keys: readonly JsonWebKey[]
}
interface Jose {
  createRemoteJWKSet(url: URL): unknown
  compactVerify(token: string, keys: unknown): Promise<{ readonly payload: Uint8Array }>
}
interface MessageSignatures {
  component(name: string, parameters: Readonly<Record<string, string>>): unknown
  readonly webcrypto: { verifier(key: CryptoKey): unknown }
  verifySignature(request: Request, options: object): Promise<{ readonly parameters: { readonly tag?: string } }>
}

test('jose and http-message-sig verify an agent by its key set, which is empty after its deregistration', async (t) => {
  const [josePackage, messagePackage] = [await npmPackage('jose@6.3.3'), await npmPackage('http-message-sig@0.3.0')]
  if ('missing' in josePackage) return t.skip(josePackage.missing)
  if ('missing' in messagePackage) return t.skip(messagePackage.missing)
  const { compactVerify, createRemoteJWKSet } = (await josePackage.load('jose')) as Jose
  const { component, verifySignature, webcrypto } = (await messagePackage.load('http-message-sig')) as MessageSignatures
  const cluster = await Cluster.start(1)
  t.after(() => cluster.stop())
  const { url: registry } = cluster.node(0)
  const signer = nobleSigner(new Uint8Array(32).fill(7))
  const client = new RollcallClient({ registries: [registry], signer })
  const { entity } = await client.ensure({ name: 'signer', entity_url: 'http://127.0.0.1:5000' })

  const keySet = new URL(`/v1/entities/${entity.entity_id}/jwks.json`, registry)
  const content = `${base64Url(utf8('{"alg":"EdDSA"}'))}.${base64Url(utf8('hello'))}`
  const token = `${content}.${base64Url(signer.sign(utf8(content)))}`
  assert.equal(Buffer.from((await compactVerify(token, createRemoteJWKSet(keySet))).payload).toString(), 'hello')

  const sent: Request[] = []
  const fetchSigned = signedFetch({
    signer,
    registry,
    fetch: async (request) => {
      sent.push(request as Request)
      return new Response()
    },
  })
  await fetchSigned('https://other.example/tasks', { method: 'POST', body: '{}' })
  const [request] = sent
  assert.ok(request !== undefined)
  const address = /^sig1="(.+)";type=jwks_uri$/.exec(request.headers.get('signature-agent') ?? '')?.[1] ?? ''
  const resolveVerifier = async () => {
    const { keys } = (await (await fetch(address)).json()) as KeySet
    const [key] = keys
    assert.ok(key !== undefined)
    return webcrypto.verifier(await crypto.subtle.importKey('jwk', key, 'Ed25519', false, ['verify']))
  }
  const policy = {
    algorithms: ['ed25519'],
    requiredComponents: ['@authority', component('signature-agent', { key: 'sig1' })],
    requiredParameters: ['created', 'expires', 'keyid'],
  }
  assert.equal((await verifySignature(request, { policy, resolveVerifier })).parameters.tag, 'web-bot-auth')
  request.headers.set('signature-agent', `sig1="${address}"`)
  await assert.rejects(verifySignature(request, { policy, resolveVerifier }), 'the type is signed')

  await client.deregister(entity.entity_id)
  assert.deepEqual(await (await fetch(keySet)).json(), { keys: [] })
})
