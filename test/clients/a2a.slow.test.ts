/** The A2A SDK for JavaScript reads agent cards through a node and verifies them with the key that the node gives. */
import assert from 'node:assert/strict'
import { createHash, createPrivateKey } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { Cluster } from '../e2e/support/node-process.ts'
import { ZyndAgent } from '../e2e/support/zynd-agent.ts'
import { documented } from './support/documented.ts'
import { npmPackage } from './support/npm-package.ts'

interface Card {
  readonly name: string
}
interface Sdk {
  readonly AgentCard: { fromJSON(json: unknown): Card; toJSON(card: Card): unknown }
  generateAgentCardSignature(key: unknown, header: Readonly<Record<string, string>>): (card: Card) => Promise<Card>
  verifyAgentCardSignature(keyOf: (kid: string) => Promise<unknown>): (card: Card) => Promise<void>
}
interface SdkClient {
  readonly ClientFactory: new () => {
    createFromUrl(base: string, path?: string): Promise<{ getAgentCard(): Promise<Card> }>
  }
}

const keyOf = (name: string) => {
  const seed = createHash('sha256').update(`test agent ${name}`).digest()
  const der = Buffer.concat([Buffer.from('302e020100300506032b657004220420', 'hex'), seed])
  return createPrivateKey({ key: der, format: 'der', type: 'pkcs8' })
}

test('the A2A SDK finds a signed card through a node and verifies it', async (t) => {
  const sdk = await npmPackage('@a2a-js/sdk@1.3.0')
  if ('missing' in sdk) return t.skip(sdk.missing)
  const { AgentCard, generateAgentCardSignature, verifyAgentCardSignature } = (await sdk.load('@a2a-js/sdk')) as Sdk
  const { ClientFactory } = (await sdk.load('@a2a-js/sdk/client')) as SdkClient
  const cluster = await Cluster.start(1, ['cards.allow_private_addresses=true'])
  const agent = new ZyndAgent('translator')
  let card: unknown
  const server = createServer((_, response) => response.end(JSON.stringify(card)))
  t.after(async () => {
    server.close()
    await cluster.stop()
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const agentUrl = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const unsigned = AgentCard.fromJSON({
    name: 'translator',
    description: 'Translates texts.',
    version: '1.0.0',
    capabilities: { streaming: false },
    skills: [{ id: 'translate', name: 'Translate', description: 'Translates a text.', tags: [] }],
    defaultInputModes: ['text/plain'],
    defaultOutputModes: ['text/plain'],
    supportedInterfaces: [{ url: `${agentUrl}/`, protocolBinding: 'JSONRPC', protocolVersion: '1.0' }],
  })
  const sign = generateAgentCardSignature(keyOf('translator'), { alg: 'EdDSA', kid: agent.id, typ: 'JOSE' })
  card = AgentCard.toJSON(await sign(unsigned))
  const { url } = cluster.node(0)
  assert.equal((await agent.register(url, { entity_url: agentUrl })).status, 201)

  const entityUrl = `${url}/v1/entities/${agent.id}/`
  const answer = await fetch(`${entityUrl}card`)
  assert.deepEqual([answer.status, answer.headers.get('x-card-signature')], [200, 'verified'])
  for (const path of [undefined, `/v1/entities/${agent.id}/card`]) {
    const client = await new ClientFactory().createFromUrl(path === undefined ? entityUrl : url, path)
    assert.equal((await client.getAgentCard()).name, 'translator')
  }
  const program = await documented('docs/a2a.md', 'ClientFactory', {
    'http://127.0.0.1:8081/v1/entities/ID/': entityUrl,
  })
  assert.equal(await sdk.run(`${program}console.log((await client.getAgentCard()).name)`), 'translator\n')
  const verify = verifyAgentCardSignature(async () => (await (await fetch(`${entityUrl}jwks.json`)).json()).keys[0])
  await verify(AgentCard.fromJSON(await answer.json()))
})
