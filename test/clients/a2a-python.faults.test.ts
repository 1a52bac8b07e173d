/** A2A's SDK for Python signs a card, and then adds the members that clients of A2A 0.3 read. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { generateKeyPairSync } from 'node:crypto'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { formatKey } from '@rollcall/protocol'
import { startAgent } from '../../packages/node/gateway/test/support/agent.ts'
import { addEntity, startGateway } from '../../packages/node/gateway/test/support/harness.ts'
import { pypiProgram } from '../pypi/install.ts'

const at = (path: string, protocolBinding: string, protocolVersion: string): object => ({
  url: `https://agent.example/${path}`,
  protocolBinding,
  protocolVersion,
})
const skill = { id: 'a', name: 'Übersetzen', description: 'Translates.', tags: ['text'] }
const plain = {
  name: 'translator',
  description: 'Translates texts.',
  version: '1.0.0',
  capabilities: { streaming: false },
  defaultInputModes: ['text/plain'],
  defaultOutputModes: ['text/plain'],
  skills: [skill],
  supportedInterfaces: [at('new', 'JSONRPC', '1.0'), at('old', 'JSONRPC', '0.3')],
}
const securityRequirements = [{ schemes: { oauth: { list: ['read'] }, key: {} } }]
const flow = {
  authorizationUrl: 'https://a.example',
  tokenUrl: 'https://t.example',
  scopes: { read: 'Reads.' },
  pkceRequired: true,
}
const rich = {
  ...plain,
  capabilities: { extendedAgentCard: true, extensions: [{ uri: 'urn:a', params: { weight: 1 } }] },
  skills: [{ ...skill, securityRequirements }],
  supportedInterfaces: [at('old', 'JSONRPC', ''), at('rest', 'HTTP+JSON', '0.3')],
  securityRequirements,
  securitySchemes: {
    key: { apiKeySecurityScheme: { location: 'header', name: 'X-Key' } },
    bearer: { httpAuthSecurityScheme: { scheme: 'bearer', bearerFormat: 'JWT' } },
    oauth: { oauth2SecurityScheme: { flows: { authorizationCode: flow } } },
    oidc: { openIdConnectSecurityScheme: { openIdConnectUrl: 'https://o.example' } },
    mtls: { mtlsSecurityScheme: {} },
  },
}

test("a card of A2A's SDK for Python is verified if its unsigned members repeat signed ones", async (t) => {
  const python = await pypiProgram('a2a-sdk')
  if ('missing' in python) return t.skip(python.missing)
  const { publicKey, privateKey } = generateKeyPairSync('ed25519')
  const key = formatKey(publicKey.export({ format: 'der', type: 'spki' }).subarray(-32))
  const script = fileURLToPath(new URL('support/a2a_card.py', import.meta.url))
  const input = privateKey.export({ format: 'pem', type: 'pkcs8' })
  const printed = execFileSync(python.program, [script, key, JSON.stringify([plain, rich])], {
    input,
    encoding: 'utf8',
  })
  const [first, second] = JSON.parse(printed)
  assert.equal(first.url, 'https://agent.example/old')
  const oauth = { ...second.securitySchemes.oauth, flows: { authorizationCode: { tokenUrl: 'https://other.example' } } }
  const agent = await startAgent(t)
  const { registry, url } = await startGateway(t, { 'cards.allow_private_addresses': true })
  for (const [i, [card, expected]] of [
    [first, 'verified'],
    [second, 'verified'],
    [{ ...first, url: 'https://other.example' }, 'unverified'],
    [{ ...second, additionalInterfaces: [{ url: 'https://other.example', transport: 'GRPC' }] }, 'unverified'],
    [{ ...second, securitySchemes: { ...second.securitySchemes, oauth } }, 'unverified'],
    [{ ...second, security: [] }, 'unverified'],
    [{ ...first, name: 'changed' }, 'card_invalid'],
  ].entries()) {
    agent.serve(JSON.stringify(card))
    const id = addEntity(registry, 1, { entity_url: `${agent.url}/${i}`, public_key: key })
    const check = Object(await (await fetch(`${url}/v1/entities/${id}/card/check`)).json())
    assert.equal(check.signature ?? check.error, expected, `card ${i}`)
  }
})
