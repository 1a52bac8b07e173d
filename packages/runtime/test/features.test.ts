import assert from 'node:assert/strict'
import { test } from 'node:test'
import { carriesUnknownFields, deltaLayout, entryDelta, makeRecord, recordIn } from '@rollcall/protocol'
import { Agent } from './support/agent.ts'
import { FAST, type TestNode, withCluster } from './support/cluster.ts'
import { gossipOf, startAs, startOld } from './support/other-version.ts'

const isCarried = (node: TestNode, agent: Agent): boolean => {
  const record = recordIn(node.state.entities.get(agent.id)?.entry)
  assert.ok(record)
  return carriesUnknownFields(record)
}

test('V1, V5: an update of an unknown field fails while an old node is a member, and is carried after its upgrade', () =>
  withCluster(
    2,
    async (cluster) => {
      const [node, old, agent] = [cluster.node(0), cluster.node(1), new Agent(0)]
      await old.stop()
      await startOld(cluster, old)
      await cluster.pass(3_000)
      await node.register(agent, { tools: ['search'] })
      // No node shows this value, so its client sends it at each start.
      await node.update(agent, { tools: ['search'] })
      await assert.rejects(node.update(agent, { pricing_plan: 'a' }), /upgrade or forget node-1$/)
      // An old node would reject a record that keeps the first of these updates.
      await node.update(agent, { summary: 'a', pricing_plan: 'a' })
      await node.update(agent, { summary: 'b' })
      assert.equal(isCarried(node, agent), false)

      await old.stop()
      old.settings = {}
      await cluster.until(old.start())
      await cluster.pass(3_000)
      await node.update(agent, { pricing_plan: 'b' })
      await cluster.pass(1_000)
      for (const one of cluster.nodes) {
        assert.equal(isCarried(one, agent), true)
        assert.deepEqual([...one.state.usedFeatures], ['unknown_fields'])
      }
    },
    FAST,
  ))

test('V2, V3: a message with an unknown kind and a longer summary is applied, while a client is held to the limits', () =>
  withCluster(
    2,
    async (cluster) => {
      const [node, agent, summary] = [cluster.node(0), new Agent(0), 'sunny '.repeat(680)]
      const operations = [agent.registration(node.nowMs(), { summary, name: 'n'.repeat(300) })]
      const record = makeRecord({ id: agent.id, publicKey: agent.signer.publicKey, operations })
      assert.ok(record.ok)
      gossipOf(cluster.node(1)).send([77, agent.id, ['later']], deltaLayout(entryDelta(record.value)))
      await cluster.pass(100)
      assert.equal(node.metrics.counted('dropped_total', { queue: 'deltas', reason: 'unknown_kind' }), 1)
      await assert.rejects(node.update(agent, { summary }), /summary has 4080 characters/)
      await node.update(agent, { version: '2' })
      await node.stop()
      await cluster.until(node.start())
      await cluster.pass(2_000)
      assert.equal((await node.view(agent))?.record.profile.summary, summary)
      assert.deepEqual(await node.found('sunny', 'any'), [agent.id])
    },
    FAST,
  ))

test('V6: a node is not ready if most of its peers use a feature that it lacks', () =>
  withCluster(
    3,
    async (cluster) => {
      const readiness = []
      for (const newer of [cluster.node(1), cluster.node(2)]) {
        await newer.stop()
        await startAs(cluster, newer, (report) => ({ ...report, used: ['teleports'] }))
        await cluster.pass(2_000)
        readiness.push(cluster.node(0).registry.cluster.readiness())
      }
      const reason = 'the cluster uses features that this version lacks (teleports); upgrade this node'
      assert.deepEqual(readiness, [{ ready: true }, { ready: false, reason }])
    },
    FAST,
  ))

test('V1: an update whose unknown members would displace a field is refused', () =>
  withCluster(
    1,
    async (cluster) => {
      const [node, agent] = [cluster.node(0), new Agent(0)]
      await node.register(agent)
      await node.update(agent, { labels: { env: 'prod' } })
      const unknown = (count: number) => Object.fromEntries(Array.from({ length: count }, (_, i) => [`later_${i}`, i]))
      await assert.rejects(node.update(agent, unknown(16)), /would lose labels/)
      await node.update(agent, unknown(15))
      assert.ok((await node.view(agent))?.record.profile.labels)
    },
    FAST,
  ))
