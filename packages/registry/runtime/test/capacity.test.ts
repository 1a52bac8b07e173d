/** Nodes at their entry limit (B3). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Agent } from './support/agent.ts'
import { TestCluster, type TestNode } from './support/cluster.ts'

const context = { requestId: 'r', address: '127.0.0.1' }

const agents = (count: number): Agent[] => Array.from({ length: count }, (_, i) => new Agent(i))

const held = (node: TestNode): number => node.runtime?.inside.state.entities.size ?? 0

test('B3: a node that is full rejects registrations, reports that it is full and serves all other requests', async () => {
  const cluster = new TestCluster(2, { entitiesMax: 16 })
  await cluster.start()
  try {
    const [node, other] = [cluster.node(0), cluster.node(1)]
    const [late, first, ...others] = agents(16)
    assert.ok(late && first)
    for (const agent of [first, ...others]) await node.register(agent)
    const rejected = await cluster.until(node.registry.entities.register(late.registration(node.nowMs()), context))
    assert.equal(rejected.ok ? 'registered' : rejected.code, 'registry_full')
    await cluster.pass(10_000)
    assert.deepEqual([node.registry.cluster.self().full, other.registry.cluster.self().full], [true, true])
    assert.match(cluster.node(0).cluster().reasons.join(), /node-1 is full/)
    assert.equal(await node.beat(first), 'accepted')
    await node.update(first, { summary: 'Still served.' })
    await cluster.pass(1_000)
    assert.deepEqual(await other.found('served'), [first.id])
    await node.deregister(first)
    await cluster.pass(1_000)
    assert.deepEqual(await other.found('served', 'any'), [])
  } finally {
    await cluster.stop()
  }
})

test('B3a: a node with a lower limit than its peer stores what fits and does not request the rest repeatedly', async () => {
  const cluster = new TestCluster(2)
  const [big, small] = [cluster.node(0), cluster.node(1)]
  await cluster.until(big.start())
  Object.assign(big.runtime?.inside.state ?? {}, { ready: true })
  try {
    for (const agent of agents(40)) await big.register(agent)
    Object.assign(cluster.settings, { entitiesMax: 16 })
    await cluster.until(small.start())
    await cluster.pass(60_000)
    assert.equal(held(small), 16)
    const asked = (): number =>
      [big, small].reduce((sum, { metrics }) => sum + metrics.counted('sync_bytes_total', { direction: 'in' }), 0)
    const before = asked()
    await cluster.pass(240_000)
    assert.ok(asked() - before < 20_000, `${asked() - before} bytes in four minutes`)
  } finally {
    await cluster.stop()
  }
})

test('B3b: a node whose store exceeds the limit starts and loads entries in use first', async () => {
  const cluster = new TestCluster(1)
  await cluster.start()
  try {
    const node = cluster.node(0)
    const all = agents(20)
    for (const agent of all) await node.register(agent)
    const used = all.slice(10, 14)
    for (const agent of used) await node.beat(agent)
    await cluster.pass(60_000)
    await node.crash()
    Object.assign(cluster.settings, { entitiesMax: 6 })
    await cluster.until(node.start())
    assert.equal(held(node), 6)
    for (const agent of used) assert.ok(await node.view(agent), agent.name)
  } finally {
    await cluster.stop()
  }
})

test('B3: a node that is full rejects new registrations before it verifies them', async () => {
  const cluster = new TestCluster(1, { entitiesMax: 16 })
  await cluster.start()
  try {
    const node = cluster.node(0)
    const [late, ...others] = agents(16)
    assert.ok(late)
    for (const agent of others) await node.register(agent)
    await cluster.pass(1_000)
    const forged = { ...late.registration(node.nowMs()), signature: new Uint8Array(64) }
    const rejected = await cluster.until(node.registry.entities.register(forged, context))
    assert.equal(rejected.ok ? 'registered' : rejected.code, 'registry_full')
  } finally {
    await cluster.stop()
  }
})
