import assert from 'node:assert/strict'
import { createPublicKey, generateKeyPairSync, sign, verify } from 'node:crypto'
import { describe, test } from 'node:test'
import { canonicalJson, entityIdOf, fail, formatKey, type JsonObject, parseEntityId, utf8 } from '@rollcall/protocol'
import { ManualClock } from '@rollcall/testkit'
import { SearchAnswerSchema } from '../../../base/answers/src/index.ts'
import { olderCard, pythonBytes, signatureOf, signedCard, startAgent } from '../../gateway/test/support/agent.ts'
import { assertConforms } from '../../gateway/test/support/conforms.ts'
import { addEntity, type Harness, postJson, startGateway } from '../../gateway/test/support/harness.ts'
import { signerOf } from '../../gateway/test/support/keys.ts'
import { until, within } from '../../gateway/test/support/within.ts'

const near = { 'cards.allow_private_addresses': true }
const key = signerOf(1)

/** Registers the entity of `key` with this URL. */
const registerAt = ({ registry }: Harness, url: string, fields: JsonObject = {}) =>
  addEntity(registry, 1, { entity_url: url, public_key: formatKey(key.publicKey), ...fields })

const cardOf = ({ url }: Harness, id: string) => fetch(`${url}/v1/entities/${id}/card`)

test('a card is served byte for byte, verified, and fetched once an hour', async (t) => {
  const clock = new ManualClock()
  const agent = await startAgent(t)
  const gateway = await startGateway(t, near, { clock })
  // Python's notation of spaces and numbers. Serializing the parsed card would break text and signature.
  const fields = '"weights":[1.0,1e-07,-0.0,12345678901234567890]'
  const identity = `"x-zynd":{"entityId":"${entityIdOf('agent', key.publicKey)}","publicKey":"${formatKey(key.publicKey)}"}`
  const signature = JSON.stringify(signatureOf(key, `{"name":"Größe ☃",${fields},${identity}}`))
  const card = `{ "signatures": [${signature}], "name": "Gr\\u00f6\\u00dfe ☃", ${identity}, ${fields} }`
  agent.serve(card)
  const id = registerAt(gateway, agent.url)
  const first = await cardOf(gateway, encodeURIComponent(id))
  assert.equal(first.status, 200)
  assert.equal(await first.text(), card)
  const check = await fetch(`${gateway.url}/v1/entities/${id}/card/check`)
  assert.deepEqual(await check.json(), { protocols: [], signature: 'verified', stale: false })
  const { headers } = first
  assert.deepEqual(
    [headers.get('x-card-signature'), headers.get('age'), headers.get('x-card-stale')],
    ['verified', '0', null],
  )
  assert.match(headers.get('content-type') ?? '', /^application\/json/)
  clock.advance(3_599_000)
  const second = await cardOf(gateway, id)
  assert.deepEqual([second.status, second.headers.get('age')], [200, '3599'])
  assert.deepEqual(agent.asked, ['/.well-known/agent-card.json'])
  const status = await (await fetch(`${gateway.url}/v1/network/status`)).json()
  assert.equal(status.cached_cards, 1)
  clock.advance(1_000)
  await cardOf(gateway, id)
  assert.equal(agent.asked.length, 2)
})

test('the last card of an unreachable agent is served with its age', async (t) => {
  const clock = new ManualClock()
  const agent = await startAgent(t)
  const gateway = await startGateway(t, near, { clock })
  const card = signedCard(key)
  agent.serve(card)
  const id = registerAt(gateway, agent.url)
  await cardOf(gateway, id)
  await agent.stop()
  clock.advance(7_200_000)
  const response = await cardOf(gateway, id)
  assert.deepEqual(
    [response.status, response.headers.get('age'), response.headers.get('x-card-stale'), await response.text()],
    [200, '7200', 'true', card],
  )
})

test('an unreachable agent without a cached card yields 404 with the reason, and is not retried immediately', async (t) => {
  const clock = new ManualClock()
  const agent = await startAgent(t)
  const gateway = await startGateway(t, near, { clock })
  const id = registerAt(gateway, agent.url)
  const response = await cardOf(gateway, id)
  const { error, details } = await response.json()
  assert.deepEqual([response.status, error, details], [404, 'card_unavailable', { reason: 'status', status: 404 }])
  const check = await fetch(`${gateway.url}/v1/entities/${id}/card/check`)
  const found = await check.json()
  assert.deepEqual([check.status, found.error, found.reason], [200, 'card_unavailable', 'status'])
  assert.deepEqual(agent.asked, [
    '/.well-known/agent-card.json',
    '/.well-known/zynd-agent.json',
    '/.well-known/agent.json',
  ])
  assert.equal((await cardOf(gateway, id)).status, 404)
  assert.equal(agent.asked.length, 3)
  clock.advance(10_000)
  agent.serve((request, answer) => {
    if (request.url === '/.well-known/agent.json') answer.end(signedCard(key))
    else answer.end('<html>every page of this site is this one</html>')
  })
  assert.equal((await cardOf(gateway, id)).status, 200)
  await agent.stop()
  const unknown = await cardOf(gateway, `zns:${'0'.repeat(32)}`)
  assert.deepEqual([unknown.status, (await unknown.json()).error], [404, 'entity_not_found'])
})

test('an entity URL that points to a card is fetched unchanged', async (t) => {
  const agent = await startAgent(t)
  const gateway = await startGateway(t, near)
  agent.serve(signedCard(key))
  const id = registerAt(gateway, `${agent.url}/me.json?v=2`)
  assert.equal((await cardOf(gateway, id)).status, 200)
  assert.deepEqual(agent.asked, ['/me.json?v=2'])
})

test('a card is served without the byte order mark of an editor', async (t) => {
  const agent = await startAgent(t)
  const gateway = await startGateway(t, near)
  const card = signedCard(key)
  agent.serve(`\ufeff${card}`)
  const response = await cardOf(gateway, registerAt(gateway, agent.url))
  assert.equal(response.status, 200)
  assert.equal(Buffer.from(await response.arrayBuffer()).toString(), card)
})

test('a card without a valid signature of the registered key is never served', async (t) => {
  const clock = new ManualClock()
  const agent = await startAgent(t)
  const gateway = await startGateway(t, near, { clock })
  const id = registerAt(gateway, agent.url)
  const own = entityIdOf('agent', key.publicKey)
  const other = signerOf(2)
  const lies: readonly string[] = [
    signedCard(key).replace('Stocks', 'Bonds'),
    signedCard(other),
    signedCard(other, { 'x-zynd': { entityId: own, publicKey: formatKey(key.publicKey) } }),
    signedCard(key, { 'x-zynd': { entityId: own, publicKey: formatKey(other.publicKey) } }),
    signedCard(key).replace('"name":"Stocks"', '"name":"Bonds","name":"Stocks"'),
    signedCard(key).replace('"kid":"ed25519:', '"kid":"ed25519:A'),
    JSON.stringify({ name: 'Stocks', 'x-zynd': { entityId: `zns:${'0'.repeat(32)}` } }),
    JSON.stringify({ name: 'Stocks', signatures: 'yes' }),
    signedCard(key, { skills: Array<number>(60_000).fill(1) }),
    olderCard(key).replace('Stöcks', 'Bonds'),
    olderCard(key).replace('"signature":"', '"signature":"A'),
    olderCard(other),
    olderCard(other, { entity_id: own, public_key: formatKey(key.publicKey) }),
    JSON.stringify({ name: 'Stocks', entity_id: own, public_key: formatKey(other.publicKey) }),
    JSON.stringify({ name: 'Stocks', entity_id: entityIdOf('agent', other.publicKey) }),
  ]
  for (const lie of lies) {
    agent.serve(lie)
    const response = await cardOf(gateway, id)
    assert.deepEqual([response.status, (await response.json()).error], [404, 'card_invalid'], lie)
    clock.advance(10_000)
  }
  agent.serve(JSON.stringify({ name: 'Stocks', skills: [] }))
  const unsigned = await cardOf(gateway, id)
  assert.deepEqual([unsigned.status, unsigned.headers.get('x-card-signature')], [200, 'unsigned'])
  clock.advance(3_600_000)
  agent.serve(lies[0] ?? '')
  assert.equal((await cardOf(gateway, id)).headers.get('x-card-stale'), 'true')
})

test('a card in the form of older Zynd SDKs is verified, in the canonical text of TypeScript and of Python', async (t) => {
  const agent = await startAgent(t)
  for (const form of [utf8, pythonBytes]) {
    const gateway = await startGateway(t, near)
    const id = registerAt(gateway, agent.url)
    agent.serve(olderCard(key, {}, form))
    const response = await cardOf(gateway, id)
    assert.deepEqual([response.status, response.headers.get('x-card-signature')], [200, 'verified'])
  }
})

test('a service card may contain the agent id of the same key', async (t) => {
  const agent = await startAgent(t)
  const gateway = await startGateway(t, near)
  agent.serve(signedCard(key))
  const id = registerAt(gateway, agent.url, { entity_type: 'service' })
  assert.match(id, /^zns:svc:/)
  assert.equal((await cardOf(gateway, id)).headers.get('x-card-signature'), 'verified')
})

test('a card over the size limit is rejected with and without Content-Length', async (t) => {
  const clock = new ManualClock()
  const agent = await startAgent(t)
  const gateway = await startGateway(t, { ...near, 'cards.max_bytes': 2_000 }, { clock })
  const id = registerAt(gateway, agent.url)
  const large = signedCard(key, { description: 'x'.repeat(2_000) })
  for (const announce of [true, false]) {
    agent.serve((_request, response) => {
      if (announce) response.setHeader('content-length', large.length)
      response.write(large.slice(0, 1_500))
      response.end(large.slice(1_500))
    })
    const response = await cardOf(gateway, id)
    assert.deepEqual([response.status, (await response.json()).error], [404, 'card_too_large'])
    clock.advance(10_000)
  }
})

test('a fetch from an unresponsive agent times out, and concurrent requests share it', async (t) => {
  const clock = new ManualClock()
  const agent = await startAgent(t)
  const gateway = await startGateway(t, near, { clock })
  const id = registerAt(gateway, agent.url)
  agent.serve(() => {})
  const asked = [1, 2, 3, 4].map(() => cardOf(gateway, id))
  await until('the fetch', () => agent.asked.length === 1)
  await fetch(`${gateway.url}/health`)
  clock.advance(5_000)
  for (const response of await Promise.all(asked)) {
    assert.deepEqual([response.status, (await response.json()).details.reason], [404, 'timeout'])
  }
  assert.equal(agent.asked.length, 1)
})

test('unresponsive agents do not delay other fetches', async (t) => {
  const tarpit = await startAgent(t)
  const agent = await startAgent(t)
  const gateway = await startGateway(t, { ...near, 'cards.fetches_max': 4 }, { clock: new ManualClock() })
  tarpit.serve(() => {})
  agent.serve(signedCard(key))
  const id = registerAt(gateway, agent.url)
  const stuck = Array.from({ length: 8 }, (_, at) => addEntity(gateway.registry, 10 + at, { entity_url: tarpit.url }))
  const asked = stuck.map((entity) => cardOf(gateway, entity).catch((error: Error) => error))
  await until('the tarpit', () => tarpit.asked.length > 0)
  assert.equal((await within('the card', cardOf(gateway, id))).status, 200)
  await gateway.gateway.stop()
  await Promise.all(asked)
})

test('the time limit of a fetch excludes its time in the queue', async (t) => {
  const clock = new ManualClock()
  const [first, second] = [await startAgent(t), await startAgent(t)]
  const gateway = await startGateway(t, { ...near, 'cards.fetches_max': 1 }, { clock })
  let [answerFirst, answerSecond] = [() => {}, () => {}]
  first.serve((_request, response) => {
    answerFirst = () => response.end(signedCard(key))
  })
  second.serve((_request, response) => {
    answerSecond = () => response.end(signedCard(key))
  })
  const one = cardOf(gateway, registerAt(gateway, first.url))
  await until('the first fetch', () => first.asked.length === 1)
  const other = cardOf(gateway, registerAt(gateway, second.url, { entity_type: 'service' }))
  await fetch(`${gateway.url}/health`)
  clock.advance(1_900)
  answerFirst()
  assert.equal((await one).status, 200)
  await until('the second fetch', () => second.asked.length === 1)
  clock.advance(4_900)
  answerSecond()
  assert.equal((await other).status, 200)
})

test('a fetch that times out in the queue fails as busy', async (t) => {
  const clock = new ManualClock()
  const slow = await startAgent(t)
  const agent = await startAgent(t)
  const gateway = await startGateway(t, { ...near, 'cards.fetches_max': 1 }, { clock })
  slow.serve(() => {})
  agent.serve(signedCard(key))
  const id = registerAt(gateway, agent.url)
  const first = cardOf(gateway, addEntity(gateway.registry, 9, { entity_url: slow.url }))
  await until('the fetch', () => slow.asked.length === 1)
  const second = cardOf(gateway, id)
  await fetch(`${gateway.url}/health`)
  clock.advance(5_000)
  const reasons = [await first, await second].map(async (response) => (await response.json()).details.reason)
  assert.deepEqual(await Promise.all(reasons), ['timeout', 'busy'])
  assert.deepEqual(agent.asked, [])
  assert.equal((await cardOf(gateway, id)).status, 200)
})

test('private addresses are rejected unless the setting allows them', async (t) => {
  const agent = await startAgent(t)
  const gateway = await startGateway(t)
  const spellings = [
    agent.url,
    `http://localhost:${agent.port}`,
    `http://0x7f.1:${agent.port}`,
    `http://[::ffff:127.0.0.1]:${agent.port}`,
  ]
  for (const [seed, url] of spellings.entries()) {
    const response = await cardOf(gateway, addEntity(gateway.registry, seed + 1, { entity_url: url }))
    const { error, details } = await response.json()
    assert.deepEqual([response.status, error, details.reason], [404, 'card_unavailable', 'private_address'], url)
  }
  assert.deepEqual(agent.asked, [])
})

test('a search with enrich returns cards that are cached or arrive in time', async (t) => {
  const clock = new ManualClock()
  const agent = await startAgent(t)
  const slow = await startAgent(t)
  const gateway = await startGateway(t, near, { clock })
  agent.serve(signedCard(key))
  slow.serve(() => {})
  const id = registerAt(gateway, agent.url)
  const lazy = addEntity(gateway.registry, 9, { entity_url: slow.url })
  const plain = await (await postJson(`${gateway.url}/v1/search`, { enrich: false })).json()
  assert.ok(plain.results.every((hit: JsonObject) => !('card' in hit)))
  assert.deepEqual(agent.asked, [])
  const searching = postJson(`${gateway.url}/v1/search`, { enrich: true })
  await until('both fetches', () => agent.asked.length === 1 && slow.asked.length === 1)
  await until('the first card', () => gateway.metrics.gauged('cards_cached') === 1)
  clock.advance(500)
  const body = await (await searching).json()
  assertConforms(SearchAnswerSchema, body)
  const hitOf = (of: string) => body.results.find((hit: JsonObject) => parseEntityId(String(hit.entity_id)) === of)
  assert.deepEqual([hitOf(id).card.name, hitOf(id).card_signature], ['Stocks', 'verified'])
  assert.ok(!('card' in hitOf(lazy)))
})

test('a search returns the cards of its best hits up to the size limit', async (t) => {
  const agent = await startAgent(t)
  const gateway = await startGateway(t, near)
  agent.serve(JSON.stringify({ name: 'x'.repeat(60_000) }))
  for (let seed = 1; seed <= 10; seed++) addEntity(gateway.registry, seed, { entity_url: agent.url })
  for (const id of gateway.registry.known.keys()) assert.equal((await cardOf(gateway, id)).status, 200)
  const { results } = await (await postJson(`${gateway.url}/v1/search`, { enrich: true })).json()
  const hasCard = results.map((hit: JsonObject) => 'card' in hit)
  assert.deepEqual(hasCard, [...Array(8).fill(true), false, false])
})

test('without a cache, a card is fetched each time and is not stale', async (t) => {
  const agent = await startAgent(t)
  const gateway = await startGateway(t, { ...near, 'cards.max_age_seconds': 0 })
  agent.serve(signedCard(key))
  const id = registerAt(gateway, agent.url)
  for (const fetches of [1, 2]) {
    assert.equal((await cardOf(gateway, id)).headers.get('x-card-stale'), null)
    assert.equal(agent.asked.length, fetches)
  }
})

describe('signatures by the A2A standard', () => {
  const { privateKey: provider } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const card = { name: 'Stocks', description: '', skills: [], capabilities: { streaming: false } }
  const protect = (header: JsonObject): string => Buffer.from(JSON.stringify(header)).toString('base64url')
  const payloadOf = (signed: JsonObject): string => Buffer.from(canonicalJson(signed)).toString('base64url')
  const ownSignature = (kid: string, signed: JsonObject = card): JsonObject => {
    const head = protect({ alg: 'EdDSA', kid, typ: 'JOSE' })
    const signature = Buffer.from(key.sign(utf8(`${head}.${payloadOf(signed)}`))).toString('base64url')
    return { protected: head, signature }
  }
  const providerSignature = (): JsonObject => {
    const head = protect({ alg: 'ES256', kid: 'provider-1', typ: 'JOSE' })
    const signature = sign('sha256', utf8(`${head}.${payloadOf(card)}`), { key: provider, dsaEncoding: 'ieee-p1363' })
    return { protected: head, signature: signature.toString('base64url') }
  }
  const withoutEmpty = { name: 'Stocks', capabilities: { streaming: false } }
  const cases: readonly { title: string; signatures: readonly JsonObject[]; expected: string }[] = [
    { title: 'by the registered key over the whole card', signatures: [ownSignature('mine')], expected: 'verified' },
    {
      title: 'by the registered key over the card without empty members',
      signatures: [ownSignature('mine', withoutEmpty)],
      expected: 'verified',
    },
    { title: 'by the provider', signatures: [providerSignature()], expected: 'unverified' },
    { title: 'by both', signatures: [providerSignature(), ownSignature('mine')], expected: 'verified' },
    {
      title: 'in the name of the registered key over another card',
      signatures: [ownSignature(formatKey(key.publicKey), { name: 'Bonds' })],
      expected: 'card_invalid',
    },
  ]
  for (const { title, signatures, expected } of cases) {
    test(`a card signed ${title} is ${expected}`, async (t) => {
      const agent = await startAgent(t)
      const gateway = await startGateway(t, near)
      agent.serve(JSON.stringify({ ...card, signatures }))
      const response = await cardOf(gateway, registerAt(gateway, agent.url))
      const shown = response.headers.get('x-card-signature') ?? (await response.json()).error
      assert.equal(shown, expected)
    })
  }
})

test('a card is also found below the base URL of its entity, and is not sent again if it is unchanged', async (t) => {
  const agent = await startAgent(t)
  const gateway = await startGateway(t, near)
  agent.serve(signedCard(key))
  const id = registerAt(gateway, agent.url)
  const url = new URL('.well-known/agent-card.json', `${gateway.url}/v1/entities/${id}/`)
  const first = await fetch(url)
  assert.deepEqual([first.status, first.headers.get('cache-control')], [200, 'max-age=60'])
  const again = await fetch(url, { headers: { 'if-none-match': first.headers.get('etag') ?? '' } })
  assert.deepEqual([again.status, await again.text()], [304, ''])
})

test('the key set of an entity contains its key, and is empty once the entity is deregistered', async (t) => {
  const gateway = await startGateway(t)
  const id = registerAt(gateway, 'http://127.0.0.1:5000')
  const url = `${gateway.url}/v1/entities/${id}/jwks.json`
  const { keys } = await (await fetch(url)).json()
  assert.equal(keys.length, 1)
  const imported = createPublicKey({ key: keys[0], format: 'jwk' })
  const message = utf8('a request')
  assert.ok(verify(null, message, imported, key.sign(message)))
  assert.equal((await fetch(`${gateway.url}/v1/entities/zns:${'0'.repeat(32)}/jwks.json`)).status, 404)
  gateway.registry.onEntity = async () => fail('entity_deregistered', 'the entity was deregistered')
  const after = await fetch(url)
  assert.deepEqual([after.status, await after.json()], [200, { keys: [] }])
})
