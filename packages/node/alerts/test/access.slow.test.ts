/** The alerts about nodes that differ in access, and about tokens that expire. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { formatPolicySettings, ok, parsePolicySettings, setRule, signChild, signDecision } from '@rollcall/protocol'
import { testClusterSigner } from '@rollcall/testkit'
import { eventsOf, receiver, World } from './world.ts'

const ownWith = (read, log) => ({
  settings: parsePolicySettings(JSON.stringify({ access: { read }, log })),
  unset: [],
  keysInFiles: [],
})

const withOpenNode = (size) => {
  const world = new World(size, [receiver('ops')])
  for (const node of world.cluster.nodes) node.settings = { own: ownWith('token'), name: 'closed' }
  world.node(0).settings = { name: 'open' }
  return world
}

test('an open node in a private cluster is one alert, which ends when the nodes agree', async () => {
  const world = withOpenNode(3)
  await world.startAll(200)
  assert.match(eventsOf(world.sent[0])[0].text, /differently: open lets anyone read, unlike closed/)
  assert.deepEqual(world.take(), ['access.differs cluster'])
  for (const isPrivate of [true, false]) {
    await world.stop(world.node(0))
    world.node(0).settings = { own: ownWith(isPrivate ? 'token' : 'everyone') }
    await world.startAll(100)
    assert.deepEqual(world.take(), [isPrivate ? 'alert.ended cluster' : 'access.differs cluster'])
  }
})

test('P5: a node that does not print its calls, unlike the others, is one alert', async () => {
  const world = new World(3, [receiver('ops')])
  for (const [at, node] of world.cluster.nodes.entries()) node.settings = { own: ownWith('token', { calls: at > 0 }) }
  await world.startAll(200)
  assert.match(eventsOf(world.sent[0])[0].text, /log.calls has one value on node-1 and node-2, and another on node-0/)
  assert.deepEqual(world.take(), ['access.differs cluster'])
})

test('P7: two policies that did not see each other are one alert, until the next one replaces both', async () => {
  const world = new World(2, [receiver('ops', { types: ['access.differs'] })])
  await world.startAll(10)
  const applyAt = ({ registry: { cluster } }, read) => {
    const replaces = cluster.policy.current.applied.map(({ id }) => id)
    const policy = { replaces, text: formatPolicySettings(ownWith(read).settings) }
    return cluster.decide(
      signDecision(testClusterSigner, { kind: 'policy', issuedAtMs: world.nowMs, subjects: [], policy }),
    )
  }
  await world.cluster.until(Promise.all([applyAt(world.node(0), 'token'), applyAt(world.node(1), 'everyone')]))
  await world.pass(200)
  assert.match(eventsOf(world.sent[0])[0].text, /2 policies were applied without seeing each other/)
  assert.deepEqual(world.take(), ['access.differs cluster'])
  await world.cluster.until(applyAt(world.node(1), 'token'))
  await world.pass(200)
  const kinds = world
    .node(0)
    .cluster()
    .problems.map(({ kind }) => kind)
  assert.deepEqual([world.take(), kinds.includes('access_differs')], [[], false])
})

test('a team gets one alert before a token expires that only an edge node sees', async () => {
  const teams = ['shop', 'mall'].map((name) => receiver(name, { teams: [name] }))
  const world = new World(3, [...teams, receiver('pager', { format: 'alertmanager', types: ['token.expiring'] })])
  const edge = world.node(2)
  edge.settings = { mode: 'edge' }
  world.receivers.set(edge, [])
  await world.startAll(10)
  const { registry } = world.node(0)
  const team = registry.catalog.get((await world.service('shop', 'pay')).id).developerId
  const [used, unused] = ['a'.repeat(64), 'b'.repeat(64)]
  for (const sha256 of [used, unused]) {
    const grant = { sha256, scopes: ['register'], teams: [team], expiresAtMs: world.nowMs + 500_000, note: 'hidden' }
    const decision = signDecision(testClusterSigner, { kind: 'grant', issuedAtMs: world.nowMs, subjects: [], grant })
    assert.ok((await world.cluster.until(registry.cluster.decide(decision))).ok)
  }
  const useAfter = async (seconds) => {
    await world.pass(seconds)
    const { tokens } = edge.registry.cluster
    tokens.noteUse(tokens.find(used))
    await world.pass(20)
    return world.take('shop')
  }
  const paged = () => JSON.parse(world.sent.findLast(({ to }) => to === 'pager').body)[0].annotations
  assert.deepEqual(await useAfter(370), [])
  assert.deepEqual(await useAfter(20), ['token.expiring token aaaaaaaaaaaa'])
  assert.match(paged().summary, /^The token a+ of the team shop is in use, and it expires at \S+Z\. Replace it/)
  assert.deepEqual([await useAfter(20), paged().end_event_id], [[], undefined])
  assert.deepEqual([await useAfter(40), world.take('mall')], [['alert.ended token aaaaaaaaaaaa'], []])
  assert.ok(paged().end_event_id)
})

test('the alert about a parent counts the children that end with it, although only they are in use', async () => {
  const world = new World(1, [receiver('ops')])
  await world.startAll(10)
  const { cluster, rules } = world.node(0).registry
  const issuedAtMs = world.nowMs
  const rights = { scopes: ['call'], teams: [], expiresAtMs: issuedAtMs + 500_000, note: '' }
  const parenthood = { publicKey: testClusterSigner.publicKey, keptChildren: [] }
  const grant = { ...rights, sha256: 'a'.repeat(64), scopes: ['call', 'mint'], parenthood }
  await world.cluster.until(
    cluster.decide(signDecision(testClusterSigner, { kind: 'grant', issuedAtMs, subjects: [], grant })),
  )
  const hashes = ['b'.repeat(64), 'c'.repeat(64)]
  const drafts = hashes.map((sha256) => {
    const bytes = signChild(testClusterSigner, { parentId: 'a'.repeat(12), issuedAtMs, grant: { ...rights, sha256 } })
    return setRule({ kind: 'child', place: sha256, bytes, isRevoked: false })
  })
  await world.cluster.until(rules.change(() => ok({ drafts, deeds: [] }), { requestId: '', address: '' }))
  await world.pass(410)
  for (const sha256 of hashes) cluster.tokens.noteUse(cluster.tokens.find(sha256))
  await world.pass(20)
  assert.match(eventsOf(world.sent[0])[0].text, /and with it 2 tokens that it has created/)
  assert.deepEqual(world.take(), ['token.expiring token aaaaaaaaaaaa'])
})
