/** Cards as agents in the wild serve them. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { formatKey } from '@rollcall/protocol'
import { ManualClock } from '@rollcall/testkit'
import { signedCard, startAgent } from '../../gateway/test/support/agent.ts'
import { addEntity, startGateway } from '../../gateway/test/support/harness.ts'
import { signerOf } from '../../gateway/test/support/keys.ts'

const start = async (t: TestContext) => {
  const [clock, agent] = [new ManualClock(), await startAgent(t)]
  const { url, registry } = await startGateway(t, { 'cards.allow_private_addresses': true }, { clock })
  const add = (seed: number, path = '') =>
    addEntity(registry, seed, { entity_url: agent.url + path, public_key: formatKey(signerOf(seed).publicKey) })
  return { clock, agent, registry, add, card: (id: string) => fetch(`${url}/v1/entities/${id}/card`) }
}

test('a card at the root of the host is found, unless it belongs to another agent there', async (t) => {
  const { agent, add, card } = await start(t)
  const text = JSON.stringify({ name: 'Tides', skills: [], supportedInterfaces: [{ url: 'http://inner:9/a2a' }] })
  agent.serve(({ url }, response) => response.writeHead(url === '/.well-known/agent-card.json' ? 200 : 404).end(text))
  assert.equal(await (await card(add(1, '/a2a'))).text(), text)
  assert.match((await (await card(add(2, '/a2a-billing'))).json()).message, /describes an agent at another path/)
})

test('a card of 1 MiB is served, signed or not', async (t) => {
  const { agent, add, card } = await start(t)
  const skill = {
    name: 'Tool',
    description: 'Reads, sorts, and answers. '.repeat(9),
    tags: ['a', 'b'],
    examples: ['c'],
  }
  const skills = Array.from({ length: 3_200 }, (_, id) => ({ id, ...skill }))
  for (const [at, text] of [signedCard(signerOf(1), { skills }), JSON.stringify({ skills })].entries()) {
    agent.serve(text)
    assert.ok(text.length > 1_000_000)
    assert.ok((await (await card(add(at + 1))).text()) === text)
  }
})

test('a card is fetched again after an update, and when its Cache-Control says so', async (t) => {
  const { clock, agent, registry, add, card } = await start(t)
  const serve = (version: string, control: string): void =>
    agent.serve((_, response) => response.setHeader('cache-control', control).end(JSON.stringify({ version })))
  const id = add(1)
  const read = async (): Promise<string> => {
    const response = await card(id)
    return `${(await response.json()).version} ${response.headers.get('cache-control')}`
  }
  serve('1', 'No-Cache')
  assert.equal(await read(), '1 no-cache')
  serve('2', 'public, max-age=5')
  assert.equal(await read(), '2 max-age=5')
  serve('3', 'max-age=9999999')
  assert.equal(await read(), '2 max-age=5')
  clock.advance(5_000)
  assert.equal(await read(), '3 max-age=60')
  serve('4', 'public')
  const entity = registry.known.get(id) ?? assert.fail(id)
  registry.known.set(id, { ...entity, record: { ...entity.record, ...recordParts(entity.record), updatedAtMs: 1 } })
  assert.equal(await read(), '4 max-age=60')
})

/** Members that a record computes, which a spread leaves out. */
const recordParts = <P, K>({ profile, publicKey }: { profile: P; publicKey: K }) => ({ profile, publicKey })
