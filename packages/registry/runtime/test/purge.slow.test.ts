import assert from 'node:assert/strict'
import { test } from 'node:test'
import { deltaOf, step } from '@rollcall/core'
import { deltaLayout, entryDelta, makeTombstone } from '@rollcall/protocol'
import { MemoryStore } from '@rollcall/testkit'
import { Agent } from './support/agent.ts'
import { FAST, type TestCluster, type TestNode, withCluster } from './support/cluster.ts'
import { Developer } from './support/developer.ts'
import { gossipOf } from './support/other-version.ts'

const CONTEXT = { requestId: 'r', address: '127.0.0.1' }
/** The retention, one step of the cutoff, and the exchange of the reports. */
const PURGED_MS = 12_000

const agentsFrom = (first: number, count: number) => Array.from({ length: count }, (_, i) => new Agent(first + i))
const digestsOf = (nodes: readonly TestNode[]) => new Set(nodes.map(({ registry }) => registry.cluster.self().digest))

const comeAndGo = async (cluster: TestCluster, node: TestNode, agents: readonly Agent[]) => {
  for (const agent of agents) await node.register(agent)
  await cluster.pass(10)
  for (const agent of agents) await node.deregister(agent)
}

test('T4: agents that come and go in waves leave room, and the digests stay equal', () =>
  withCluster(
    2,
    async (cluster) => {
      for (let wave = 0; wave < 3; wave++) {
        await comeAndGo(cluster, cluster.node(wave % 2), agentsFrom(wave * 40, 40))
        await cluster.pass(2_000)
        const transferred = () => cluster.nodes.map(({ metrics }) => metrics.counted('sync_repairs_total'))
        const before = transferred()
        await cluster.pass(PURGED_MS)
        for (const { state } of cluster.nodes)
          assert.deepEqual([state.entities.size, state.units, state.dormant.total.count], [0, 0, 40 * (wave + 1)])
        assert.deepEqual(transferred(), before)
        assert.ok(cluster.node(0).cluster().healthy)
      }
      assert.equal(cluster.node(1).metrics.gauged('dormant_tombstones'), 120)
    },
    { ...FAST, entitiesMax: 60 },
  ))

test('T5: a node that was away during the purge drops its records before it is ready', () =>
  withCluster(
    3,
    async (cluster) => {
      const [node, away] = [cluster.node(0), cluster.node(2)]
      const [kept, ...gone] = agentsFrom(0, 80) as [Agent, ...Agent[]]
      for (const agent of [kept, ...gone]) await node.register(agent)
      await cluster.pass(1_000)
      await away.stop()
      for (const agent of gone) await node.deregister(agent)
      await cluster.pass(PURGED_MS)
      // The dormant tombstones outlast the process.
      await node.stop()
      await cluster.until(node.start())
      await cluster.pass(2_000)
      assert.deepEqual([node.state.entities.size, node.state.dormant.total.count], [1, 79])
      await cluster.until(away.start())
      assert.equal(away.state.counts.inactive, 80)
      for (let ms = 0; ms < 5_000 && !away.isReady; ms += 5) await cluster.pass(5)
      assert.deepEqual([away.isReady, away.state.counts.inactive], [true, 1])
      await cluster.pass(5_000)
      for (const { state } of cluster.nodes) assert.deepEqual([...state.entities.keys()], [kept.id])
      assert.deepEqual(away.state.dormant.total, node.state.dormant.total)
    },
    FAST,
  ))

test('T5: a gossiped record that a dormant tombstone ends is rejected, and answered with the tombstone', () =>
  withCluster(
    2,
    async (cluster) => {
      const [node, other, agent] = [cluster.node(0), cluster.node(1), new Agent(0)]
      await node.register(agent)
      const held = node.state.entities.get(agent.id)
      assert.ok(held)
      const record = deltaLayout(deltaOf(held))
      await cluster.pass(10)
      await node.deregister(agent)
      await cluster.pass(PURGED_MS)
      const sent = () => node.metrics.counted('gossip_messages_total', { direction: 'out', outcome: 'sent' })
      const before = sent()
      gossipOf(other).send(record)
      await cluster.pass(100)
      assert.deepEqual([node.state.entities.size, sent()], [0, before + 1])
    },
    FAST,
  ))

test('T5: the owner can register again after the purge, and its next tombstone replaces the dormant one', () =>
  withCluster(
    2,
    async (cluster) => {
      const [node, agent] = [cluster.node(0), new Agent(0)]
      await comeAndGo(cluster, node, [agent])
      await cluster.pass(PURGED_MS)
      const first = node.state.dormant.total
      await node.register(agent)
      await cluster.pass(100)
      assert.equal(await cluster.node(1).status(agent), 'inactive')
      await node.deregister(agent)
      await cluster.pass(PURGED_MS)
      assert.equal(node.state.dormant.total.count, 1)
      assert.notEqual(node.state.dormant.total.sum, first.sum)
      assert.equal(node.store.disk.scan('dormantOrder', {}).length, 1)
    },
    FAST,
  ))

test('T5, N2: a purged developer stays deregistered, also for the proofs of its entities', () =>
  withCluster(
    1,
    async (cluster) => {
      const [node, agent, developer] = [cluster.node(0), new Agent(0), new Developer(0)]
      const { developers, entities } = node.registry
      await cluster.until(entities.register(agent.registration(node.nowMs(), developer.proofOf(agent)), CONTEXT))
      await cluster.until(developers.apply(developer.id, developer.registration(node.nowMs()), CONTEXT))
      await cluster.until(developers.deregister(developer.id, developer.deregistration(node.nowMs() + 1), CONTEXT))
      await cluster.pass(PURGED_MS)
      assert.equal(node.state.dormant.total.count, 1)
      assert.equal((await cluster.until(developers.get(developer.id))).ok, false)
    },
    FAST,
  ))

test('T6: a new node receives the dormant tombstones in the background, and equal nodes only compare sums', () =>
  withCluster(
    2,
    async (cluster) => {
      const [node, wiped] = [cluster.node(0), cluster.node(1)]
      await wiped.stop()
      // More than one page.
      await comeAndGo(cluster, node, agentsFrom(0, 530))
      await cluster.pass(PURGED_MS)
      wiped.store = new MemoryStore()
      await cluster.until(wiped.start())
      let wasReported = false
      for (let ms = 0; ms < 8_000; ms += 50) {
        await cluster.pass(50)
        const { converged, reasons } = wiped.cluster()
        if (converged) assert.equal(wiped.state.dormant.total.count, 530)
        wasReported ||= reasons.some((reason) => reason.endsWith('is still fetching the records of old removals'))
      }
      assert.ok(wasReported && node.cluster().converged)
      assert.deepEqual([wiped.state.dormant.total, wiped.state.entities.size], [node.state.dormant.total, 0])
      assert.equal(wiped.state.dormant.total.count, 530)
      const { mesh } = wiped
      assert.ok(mesh)
      const request = mesh.request.bind(mesh)
      let bytes = 0
      mesh.request = async (...asked) => {
        const answer = await request(...asked)
        if (asked[1] === '/rollcall/dormant/1') bytes += answer.length
        return answer
      }
      await cluster.pass(4_000)
      assert.ok(bytes > 0 && bytes < 200, `${bytes} bytes`)
    },
    FAST,
  ))

test('T7: at its disk limit a node deletes the oldest dormant tombstones, warns, and does not fetch them again', () =>
  withCluster(
    2,
    async (cluster) => {
      const [node, small] = [cluster.node(0), cluster.node(1)]
      await small.stop()
      small.settings = { dormantMax: 5 }
      await cluster.until(small.start())
      await cluster.pass(2_000)
      const agents = agentsFrom(0, 12)
      await comeAndGo(cluster, node, agents)
      await cluster.pass(PURGED_MS + 4_000)
      const ids = small.store.disk.scan('dormant', {}).map(([key]) => Buffer.from(key).toString())
      assert.deepEqual(new Set(ids), new Set(agents.slice(-5).map(({ id }) => id)))
      assert.deepEqual(
        small.cluster().warnings.map(({ kind }) => kind),
        ['dormant_limit'],
      )
      const fetched = small.metrics.counted('sync_repairs_total')
      await cluster.pass(4_000)
      assert.equal(small.metrics.counted('sync_repairs_total'), fetched)
    },
    FAST,
  ))

test('T4a: nodes with different retentions purge together, after the longer one', () =>
  withCluster(
    2,
    async (cluster) => {
      const longer = cluster.node(1)
      await longer.stop()
      longer.settings = { retentionMs: 20_000 }
      await cluster.until(longer.start())
      await cluster.pass(2_000)
      await comeAndGo(cluster, cluster.node(0), agentsFrom(0, 3))
      await cluster.pass(PURGED_MS + 2_000)
      for (const { state } of cluster.nodes) assert.equal(state.counts.tombstones, 3)
      await cluster.pass(PURGED_MS)
      for (const { state } of cluster.nodes) assert.equal(state.counts.tombstones, 0)
      assert.equal(digestsOf(cluster.nodes).size, 1)
    },
    FAST,
  ))

test('T4, A1: a tombstone that is due on arrival is reported as a deregistration, also if a tick shares its step', () =>
  withCluster(
    1,
    async (cluster) => {
      const [node, agent] = [cluster.node(0), new Agent(0)]
      await node.register(agent)
      const operation = agent.deregistration(node.nowMs() + 1)
      const tombstone = makeTombstone({
        id: agent.id,
        publicKey: agent.signer.publicKey,
        operation,
        registration: undefined,
      })
      assert.ok(tombstone.ok)
      await cluster.pass(PURGED_MS)
      const { transitions } = step(
        node.state,
        [{ type: 'deltas', deltas: [entryDelta(tombstone.value)], from: node.id, source: 'sync' }, { type: 'tick' }],
        { wallMs: node.nowMs(), monotonicMs: node.clock.monotonicMs(), dormant: new Map([[agent.id, undefined]]) },
      )
      assert.deepEqual(
        transitions.map(({ kind }) => kind),
        ['deregistered'],
      )
    },
    FAST,
  ))
