import assert from 'node:assert/strict'
import { test } from 'node:test'
import { signDecision } from '@rollcall/protocol'
import { testClusterSigner } from '@rollcall/testkit'
import { Agent } from './support/agent.ts'
import { TestCluster } from './support/cluster.ts'

test('the history returns the newest transitions first and survives a restart', async () => {
  const cluster = new TestCluster(1)
  await cluster.start()
  try {
    const node = cluster.node(0)
    const [one, other] = [new Agent(1), new Agent(2)]
    await node.register(one)
    await node.register(other)
    const all = (await cluster.until(node.registry.history.find({ limit: 10 }))).transitions
    assert.deepEqual(
      all.map(({ id, kind, reason }) => [id, kind, reason]),
      [
        [other.id, 'registered', 'owner'],
        [one.id, 'registered', 'owner'],
      ],
    )
    const newest = await cluster.until(node.registry.history.find({ limit: 1 }))
    assert.deepEqual(newest.transitions, all.slice(0, 1))
    assert.ok(newest.completeSinceMs > (all[1]?.atMs ?? 0), 'the answer does not contain the older transition')
    await node.crash()
    await node.start()
    const { transitions } = await cluster.until(node.registry.history.find({ ids: new Set([one.id]), limit: 10 }))
    assert.deepEqual(transitions, all.slice(1))
  } finally {
    await cluster.stop()
  }
})

test('the log of each node has a line per transition', async () => {
  const cluster = new TestCluster(2)
  await cluster.start()
  try {
    for (const { logged } of cluster.nodes) logged.length = 0
    const agent = new Agent(1)
    // Changes that reach a node together are one transition.
    await cluster.node(0).register(agent)
    await cluster.pass(1_000)
    assert.equal(await cluster.node(0).beat(agent), 'accepted')
    await cluster.pass(1_000)
    await cluster.node(0).deregister(agent)
    await cluster.pass(1_000)
    const texts = ['entity registered', 'entity is active', 'entity deregistered']
    for (const { logged } of cluster.nodes) {
      assert.deepEqual(
        logged,
        texts.map((text) => [text, agent.name]),
      )
    }
  } finally {
    await cluster.stop()
  }
})

test('the history keeps the names of entities that are gone, and removals by an operator across a restart', async () => {
  const cluster = new TestCluster(1)
  await cluster.start()
  try {
    const node = cluster.node(0)
    const [ended, banned] = [new Agent(1), new Agent(2)]
    await node.register(ended)
    await node.register(banned)
    await node.deregister(ended)
    const ban = { kind: 'ban', subjects: [banned.id], issuedAtMs: node.nowMs() } as const
    assert.ok((await cluster.until(node.registry.cluster.decide(signDecision(testClusterSigner, ban)))).ok)
    // Until the next flush, a crash can undo the removal. The node then repeats it.
    await cluster.pass(60_000)
    const ends = async () =>
      (
        await cluster.until(node.registry.history.find({ kinds: new Set(['deregistered']), limit: 10 }))
      ).transitions.map(({ id, name, reason }) => [id, name, reason])
    assert.deepEqual(await ends(), [
      [banned.id, banned.name, 'removed'],
      [ended.id, ended.name, 'owner'],
    ])
    await node.crash()
    await node.start()
    assert.deepEqual(await ends(), [
      [banned.id, '', 'removed'],
      [ended.id, '', 'owner'],
    ])
  } finally {
    await cluster.stop()
  }
})

test('transitions from before a restart stand behind later ones, once, and with the name of an entity that left since', async () => {
  const cluster = new TestCluster(1)
  await cluster.start()
  try {
    const node = cluster.node(0)
    const agent = new Agent(1)
    await node.register(agent)
    await node.crash()
    await node.start()
    await node.deregister(agent)
    const { transitions, completeSinceMs } = await cluster.until(node.registry.history.find({ limit: 10 }))
    assert.deepEqual(
      transitions.map(({ kind, name }) => [kind, name]),
      [
        ['deregistered', agent.name],
        ['registered', agent.name],
      ],
    )
    assert.equal(completeSinceMs, transitions[1].atMs)
  } finally {
    await cluster.stop()
  }
})
