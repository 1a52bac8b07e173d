import assert from 'node:assert/strict'
import { test } from 'node:test'
import { deltaLayout, entryDelta, makeRecord } from '@rollcall/protocol'
import { MemoryStore } from '@rollcall/testkit'
import { Agent } from './support/agent.ts'
import { FAST, TestCluster, TestNode, withCluster } from './support/cluster.ts'
import { gossipOf } from './support/other-version.ts'

const CONTEXT = { requestId: 'r', address: '127.0.0.1' }
const agentsOf = (count: number) => Array.from({ length: count }, (_, i) => new Agent(i))
const warningsOf = (node: TestNode) =>
  node
    .cluster()
    .warnings.map(({ kind, text }) => `${kind}: ${text}`)
    .join()

/** Passes time until the node is ready. Returns the time that this took. */
const untilReady = async (cluster: TestCluster, node: TestNode): Promise<number> => {
  let ms = 0
  for (; ms < 20_000 && !node.isReady; ms += 10) await cluster.pass(10)
  assert.ok(node.isReady)
  return ms
}

test('S4: new nodes that reach only each other are not ready until they have the entries and heartbeats of a ready one', async () => {
  const cluster = new TestCluster(4)
  const [first, second, third, fourth] = cluster.nodes as [TestNode, TestNode, TestNode, TestNode]
  first.join = []
  second.join = [first]
  third.join = [first, second]
  fourth.join = [third]
  await cluster.until(first.start())
  for (const agent of agentsOf(8)) {
    await first.register(agent)
    await first.beat(agent)
  }
  cluster.network.partition([first.id])
  const joining = [second, third, fourth]
  for (const node of joining) await cluster.until(node.start())
  await cluster.pass(15_000)
  assert.deepEqual(
    joining.map(({ isReady }) => isReady),
    [false, false, false],
  )
  cluster.network.heal()
  for (const node of joining) {
    await untilReady(cluster, node)
    assert.equal(node.state.counts.active, 8)
  }
  await cluster.stop()
})

test('S4b: nodes that are all new form a cluster when each has reached all that it knows', async () => {
  const cluster = new TestCluster(3)
  for (const node of cluster.nodes.slice(0, 2)) await cluster.until(node.start())
  await cluster.pass(12_000)
  const readiness = cluster.node(0).registry.cluster.readiness()
  assert.match(readiness.ready ? '' : readiness.reason, /not yet synced.*not connected to/)
  await cluster.until(cluster.node(2).start())
  for (const node of cluster.nodes) assert.ok((await untilReady(cluster, node)) < 4_000)
  await cluster.stop()
})

test('S4b: a node without data names the id of a member that it cannot reach', () =>
  withCluster(2, async (cluster) => {
    const [lost, waiting] = cluster.nodes
    await waiting.stop()
    waiting.store = new MemoryStore()
    cluster.network.partition([lost.id])
    await cluster.until(waiting.start())
    await cluster.pass(15_000)
    assert.match(waiting.registry.cluster.readiness().reason, new RegExp(`not connected to .*node ${lost.id}`))
  }))

test('S4: a node whose first sync was interrupted is not ready with the part that it has', () =>
  withCluster(2, async (cluster) => {
    const [node, joining] = [cluster.node(0), cluster.node(1)]
    await joining.stop()
    for (const agent of agentsOf(200)) await node.register(agent)
    joining.store = new MemoryStore()
    await cluster.until(joining.start())
    while (joining.state.entities.size === 0) await cluster.pass(1)
    cluster.network.partition([node.id])
    await joining.stop()
    await cluster.until(joining.start())
    await cluster.pass(15_000)
    const { size } = joining.state.entities
    assert.ok(size > 0 && size < 200, `${size} entries`)
    assert.equal(joining.isReady, false)
  }))

test('S4c: a node with an old store is ready when it has caught up, and takes heartbeats before', () =>
  withCluster(2, async (cluster) => {
    const [node, restored] = [cluster.node(0), cluster.node(1)]
    const [known, ...later] = agentsOf(20) as [Agent, ...Agent[]]
    await node.register(known)
    await cluster.pass(1_000)
    await restored.stop()
    for (const agent of later) {
      await node.register(agent)
      await node.beat(agent)
    }
    cluster.network.partition([node.id])
    await cluster.until(restored.start())
    await cluster.pass(3_000)
    assert.deepEqual([restored.isReady, restored.registry.cluster.readiness('sessions').ready], [false, true])
    assert.equal(await restored.beat(known), 'accepted')
    cluster.network.heal()
    assert.ok((await untilReady(cluster, restored)) < 2_000)
    assert.equal(restored.state.counts.active, 20)
  }))

test('S4c, S3c: a node with a store is ready after 10 s alone, and then reports that members are missing', () =>
  withCluster(2, async (cluster) => {
    const [node, other] = [cluster.node(0), cluster.node(1)]
    for (const one of cluster.nodes) await one.stop()
    await cluster.until(node.start())
    const waitedMs = await untilReady(cluster, node)
    assert.ok(waitedMs > 9_900 && waitedMs < 11_100, `${waitedMs} ms`)
    for (let second = 0; second < 8; second++) {
      assert.equal(node.cluster().healthy, false)
      await cluster.pass(1_000)
    }
    assert.deepEqual(node.cluster().missing, [other.id])
    assert.equal(node.cluster().nodes.find(({ id }) => id === other.id)?.name, 'node-1')
    assert.match(node.warned.join(), /reached no other node/)
    // A cold start of all nodes does not wait.
    await node.stop()
    for (const one of cluster.nodes) await cluster.until(one.start())
    for (const one of cluster.nodes) assert.ok((await untilReady(cluster, one)) < 2_500)
  }))

test('S3c: a split is never healthy, also when the others count as dead, and for a node that never heard of them', () =>
  withCluster(
    3,
    async (cluster) => {
      const [node, wiped, cut] = cluster.nodes as [TestNode, TestNode, TestNode]
      cluster.network.partition([cut.id])
      await wiped.stop()
      wiped.store = new MemoryStore()
      wiped.join = [node]
      await cluster.until(wiped.start())
      await cluster.pass(12_000)
      for (const one of [node, wiped]) {
        const { converged, missing, healthy } = one.cluster()
        assert.deepEqual({ converged, missing, healthy }, { converged: true, missing: [cut.id], healthy: false })
        assert.equal(one.metrics.gauged('cluster_members_missing'), 1)
      }
      cluster.network.heal()
      await cluster.pass(5_000)
      for (const one of cluster.nodes) assert.deepEqual([one.cluster().healthy, one.cluster().lagMs], [true, 0])
    },
    FAST,
  ))

for (const [one, other] of [
  [0, 1],
  [0, 3],
  [2, 3],
])
  test(`S3d: every node names the pair ${one} and ${other} while others must pass their gossip on`, () =>
    withCluster(4, async (cluster) => {
      const pair = [cluster.node(one).id, cluster.node(other).id]
      cluster.network.cut(...pair)
      await cluster.pass(20_000)
      for (const node of cluster.nodes) {
        const { converged, whole, healthy, reasons } = node.cluster()
        assert.deepEqual({ converged, whole, healthy }, { converged: true, whole: true, healthy: false })
        assert.match(reasons[0], new RegExp(`^node-${one} and node-${other} are not connected, and look for`))
        assert.equal(reasons.filter((reason) => reason.includes('are not connected')).length, 1)
      }
      cluster.network.reconnect(...pair)
      await cluster.pass(10_000)
      for (const node of cluster.nodes) assert.equal(node.cluster().healthy, true)
    }))

test('S3, S3b: two nodes stay converged while both take writes all the time', () =>
  withCluster(2, async (cluster) => {
    const agents = agentsOf(8)
    for (const agent of agents) await cluster.node(0).register(agent)
    await cluster.pass(6_000)
    cluster.network.setFaults({ delayMinMs: 30, delayMaxMs: 40 })
    let lagMs = 0
    for (let i = 0; i < 600; i++) {
      await cluster.node(i % 2).update(agents[i % 8] as Agent, { summary: `version ${i}` })
      await cluster.pass(30)
      for (const view of cluster.nodes.map((node) => node.cluster())) {
        assert.deepEqual([view.converged, view.reasons], [true, []], `after ${i} writes`)
        lagMs = Math.max(lagMs, view.lagMs)
      }
    }
    assert.ok(lagMs > 0 && lagMs < 10_000, `${lagMs} ms`)
  }))

test('S3b: steady writes do not hide an entry that one node rejects', () =>
  withCluster(2, async (cluster) => {
    const [node, other] = [cluster.node(0), cluster.node(1)]
    const [rejected, ...agents] = agentsOf(5) as [Agent, ...Agent[]]
    other.state.inherited.ends = ({ id }) => id === rejected.id
    for (const agent of [rejected, ...agents]) await node.register(agent)
    for (let i = 0; i < 100; i++) {
      await cluster.node(i % 2).update(agents[i % 4] as Agent, { summary: `version ${i}` })
      await cluster.pass(200)
    }
    for (const view of [node.cluster(), other.cluster()]) {
      assert.match(view.reasons.join(), /^the registrations at node-0 and node-1 differ from those at other nodes$/)
      assert.ok(view.lagMs > 15_000)
    }
  }))

test('S3b: statuses that waited in the network do not prove that the nodes agree now', () =>
  withCluster(2, async (cluster) => {
    const [node, other] = [cluster.node(0), cluster.node(1)]
    for (let delayMs = 2_000; delayMs <= 24_000; delayMs += 2_000) {
      cluster.network.setFaults({ delayMinMs: delayMs, delayMaxMs: delayMs })
      await cluster.pass(4_000)
    }
    const { converged, missing, lagMs } = node.cluster()
    assert.deepEqual([converged, missing, lagMs > 15_000], [false, [], true])
    assert.equal(other.cluster().healthy, false)
    cluster.network.setFaults({ delayMinMs: 1, delayMaxMs: 1 })
  }))

test('C9: nodes with different thresholds both report the setting', () =>
  withCluster(2, async (cluster) => {
    const other = cluster.node(1)
    await other.stop()
    other.settings = { thresholdMs: 400_000 }
    await cluster.until(other.start())
    await cluster.pass(6_000)
    const text = 'heartbeat.inactive_threshold_seconds is 300 on node-0, and 400 on node-1'
    assert.match(warningsOf(cluster.node(0)), new RegExp(`^settings_differ: ${text};`))
    for (const node of cluster.nodes) {
      assert.equal(node.warned.filter((line) => line.includes('inactive_threshold_seconds')).length, 1)
      assert.equal(node.metrics.gauged('cluster_warnings', { kind: 'settings_differ' }), 1)
      assert.equal(node.cluster().healthy, false)
    }
  }))

test('C9: two nodes whose clocks differ both warn', () =>
  withCluster(2, async (cluster) => {
    cluster.node(1).clock.stepWall(600_000)
    await cluster.pass(6_000)
    assert.match(warningsOf(cluster.node(0)), /^clock_differs: the clock of node-1 is 600 s ahead of that of node-0/)
    assert.match(warningsOf(cluster.node(1)), /^clock_differs: the clock of node-1 is 600 s ahead of that of node-0/)
  }))

test('C8: two processes with one key are reported by their peer and by themselves, and a restart is not', () =>
  withCluster(2, async (cluster) => {
    const [node, original] = [cluster.node(0), cluster.node(1)]
    await original.crash()
    await cluster.until(original.start())
    await cluster.pass(11_000)
    assert.equal(warningsOf(node), '')
    const copy = new TestNode(cluster, 1)
    copy.join = [node]
    const createMesh = cluster.network.createMesh.bind(cluster.network)
    cluster.network.createMesh = (init) => createMesh({ ...init, name: 'copy' })
    await cluster.until(copy.start())
    await cluster.pass(20_000)
    assert.match(warningsOf(node), /^duplicate_node: two processes use the key of node-1/)
    assert.match([...original.warned, ...copy.warned].join(), /two processes use the key of node-1/)
    await copy.stop()
  }))

for (const isDeregistered of [false, true]) {
  test(`G3d: a heartbeat that overtakes ${isDeregistered ? 'a later registration' : 'its record'} counts when the record arrives`, () =>
    withCluster(2, async (cluster) => {
      const [node, agent] = [cluster.node(0), new Agent(0)]
      if (isDeregistered) {
        await node.register(agent)
        await node.deregister(agent)
        await cluster.pass(100)
      }
      const sender = gossipOf(cluster.node(1))
      const operations = [agent.registration(node.nowMs())]
      const record = makeRecord({ id: agent.id, publicKey: agent.signer.publicKey, operations })
      assert.ok(record.ok)
      sender.send(deltaLayout({ kind: 'beat', id: agent.id, beat: agent.beat(sender.id, node.nowMs()) }, sender.id))
      await cluster.pass(600)
      sender.send(deltaLayout(entryDelta(record.value)))
      await cluster.pass(50)
      assert.equal(await node.status(agent), 'active')
    }))
}

test('S5: a write that a deregistration follows at once is still answered with success', () =>
  withCluster(1, async (cluster) => {
    const [node, agent] = [cluster.node(0), new Agent(0)]
    await node.register(agent)
    const { entities } = node.registry
    const [updated, ended] = await cluster.until(
      Promise.all([
        entities.update(agent.id, agent.update(node.nowMs(), { summary: 'Last words.' }), CONTEXT),
        entities.deregister(agent.id, agent.deregistration(node.nowMs() + 1), CONTEXT),
      ]),
    )
    assert.deepEqual([updated.ok && updated.value.record.profile.summary, ended.ok], ['Last words.', true])
  }))

test('S4: an empty node that once ran alone is new when it joins others', async () => {
  const cluster = new TestCluster(2)
  const node = cluster.node(0)
  node.join = []
  await cluster.until(node.start())
  await node.stop()
  node.join = undefined
  await cluster.until(node.start())
  await cluster.pass(15_000)
  assert.equal(node.isReady, false)
  await node.stop()
})

test('S4c: one failed sync does not make a node ready that is behind a connected peer', () =>
  withCluster(2, async (cluster) => {
    const [node, restored] = [cluster.node(0), cluster.node(1)]
    await restored.stop()
    await node.register(new Agent(0))
    cluster.network.setFaults({ requestLossRatio: 1 })
    await cluster.until(restored.start())
    await cluster.pass(20_000)
    assert.equal(restored.isReady, false)
    cluster.network.setFaults({ requestLossRatio: 0 })
    await untilReady(cluster, restored)
    assert.equal(restored.state.entities.size, 1)
  }))

test('S6: a node that has stopped as planned is missing at once, and no port is blamed', () =>
  withCluster(3, async (cluster) => {
    const [first, , stopped] = cluster.nodes
    stopped.runtime.drain()
    await cluster.pass(1_000)
    await stopped.stop()
    await cluster.pass(1_100)
    assert.deepEqual(
      first.registry.cluster.problems().map(({ kind }) => kind),
      ['member_missing'],
    )
  }))
