/** The alert about a use of the cluster key. Step 15 of the story covers a new key. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { formatPolicySettings, OPEN_SETTINGS, signDecision } from '@rollcall/protocol'
import { testClusterSigner } from '@rollcall/testkit'
import { Ledger } from '../src/ledger/ledger.ts'
import { KeyUses } from '../src/watch/key-uses.ts'
import { eventsOf, receiver, World } from './world.ts'

const decide = async (world, decision, node = world.node(0)) => {
  const signed = signDecision(testClusterSigner, { issuedAtMs: world.nowMs, subjects: [], ...decision })
  const result = await world.cluster.until(node.registry.cluster.decide(signed))
  assert.ok(result.ok, result.message)
  return result.value.id
}
const tokenOf = (digit, scope = 'admin') => ({
  kind: 'grant',
  grant: { sha256: digit.repeat(64), scopes: [scope], teams: [], note: 'hidden' },
})
const heard = async (world) => {
  await world.pass(30)
  return world.take()
}

test('W8: an admin token is one alert, also if it is backdated and revoked at once, and other tokens are none', async () => {
  const world = await World.start(3, [
    receiver('ops'),
    receiver('shop', { teams: ['shop'] }),
    receiver('pager', { format: 'alertmanager' }),
  ])
  await decide(world, tokenOf('b', 'register'))
  await decide(world, { ...tokenOf('a'), issuedAtMs: 1 })
  await decide(world, { kind: 'revoke', tokenId: 'a'.repeat(12) })
  await world.pass(30)
  const sent = Object.fromEntries(world.sent.map((one) => [one.to, one]))
  assert.match(eventsOf(sent.ops)[0].text, /^The cluster has a new admin token, a{12}\. If this was not planned/)
  assert.doesNotMatch(sent.ops.body, /hidden/)
  assert.equal(JSON.parse(sent.pager.body)[0].labels.alertname, 'RollcallKeyUsed')
  assert.deepEqual([world.take(), sent.shop], [['key.used token aaaaaaaaaaaa'], undefined])
})

test('W8: each policy is one alert, and a node that joins is one more and repeats none', async () => {
  const world = new World(2, [receiver('ops')])
  world.node(1).join = []
  await world.startNode(world.node(1))
  await world.pass(30)
  const first = await decide(
    world,
    { kind: 'policy', policy: { replaces: [], text: formatPolicySettings(OPEN_SETTINGS) } },
    world.node(1),
  )
  await decide(
    world,
    { kind: 'policy', policy: { replaces: [first], text: formatPolicySettings(OPEN_SETTINGS) } },
    world.node(1),
  )
  assert.deepEqual(await heard(world), ['key.used policy, key.used policy'])
  world.node(0).settings = { name: 'late' }
  await world.startAll(0)
  assert.deepEqual(await heard(world), ['key.used late'])
  for (const turn of [0, 1]) await world.stop(world.node(turn))
  await world.startAll()
  assert.deepEqual(await heard(world), [])
})

test('W8: what is older than the first receiver is no alert, unlike what happens while its node is down', async () => {
  const world = await World.start(2, [])
  await decide(world, tokenOf('a'))
  world.receivers.set(world.node(1), [receiver('ops')])
  await world.stop(world.node(1))
  await world.startAll(10)
  assert.deepEqual(await heard(world), [])
  await world.stop(world.node(1))
  await decide(world, tokenOf('b'))
  await world.startAll(10)
  assert.deepEqual(await heard(world), ['key.used token bbbbbbbbbbbb'])
})

test('W8: the ledger remembers a token for longer than other events', async () => {
  const world = await World.start(2, [])
  await decide(world, tokenOf('a'))
  let days = 0
  const clock = { wallMs: () => world.nowMs + days * 86_400_000 }
  const ledger = new Ledger(clock)
  const uses = new KeyUses({ registry: world.node(0).registry, clock }, ledger)
  const reported = () => [...uses.read(true)].filter((subject) => uses.judge(subject))
  assert.deepEqual(reported(), [])
  days = 100
  ledger.prune()
  assert.ok(ledger.latest('key:token:aaaaaaaaaaaa'))
  await decide(world, tokenOf('b'))
  assert.deepEqual(reported(), ['key:token:bbbbbbbbbbbb'])
})
