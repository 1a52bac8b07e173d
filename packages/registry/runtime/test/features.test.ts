import assert from 'node:assert/strict'
import { test } from 'node:test'
import { featureProblem } from '@rollcall/core'
import {
  deltaLayout,
  entryDelta,
  FEATURE_NAMES,
  formatPolicySettings,
  makeRecord,
  NEW_FEATURES,
  parsePolicySettings,
  signDecision,
} from '@rollcall/protocol'
import { testClusterSigner } from '@rollcall/testkit'
import { Agent } from './support/agent.ts'
import { FAST, withCluster } from './support/cluster.ts'
import { gossipOf, startAs } from './support/other-version.ts'

const without = (feature) => (report) => ({ ...report, supported: report.supported.filter((one) => one !== feature) })

test('V5: the first use of a new feature waits for a member that lacks it, which stays in the cluster', () =>
  withCluster(
    2,
    async (cluster) => {
      const [node, old] = [cluster.node(0), cluster.node(1)]
      const restart = async (change) => {
        await old.stop()
        await startAs(cluster, old, change)
        await cluster.pass(5_000)
      }
      await restart(without(NEW_FEATURES[0]))
      assert.equal(node.cluster().healthy, true)
      assert.match(featureProblem(node.state, NEW_FEATURES).message, /node-1 has not announced it/)
      await restart((report) => report)
      assert.equal(featureProblem(node.state, NEW_FEATURES), undefined)
    },
    FAST,
  ))

for (const feature of FEATURE_NAMES.filter((name) => !NEW_FEATURES.includes(name)))
  test(`V5, V6: a node without the feature ${feature} is refused until its upgrade`, () =>
    withCluster(
      2,
      async (cluster) => {
        const [node, old] = [cluster.node(0), cluster.node(1)]
        await old.stop()
        await startAs(cluster, old, without(feature))
        await cluster.pass(3_000)
        assert.match(node.warned.join(), /node-1 is refused: its version .* is too old for this cluster/)
        assert.equal(node.cluster().healthy, false)
        await old.stop()
        await cluster.until(old.start())
        await cluster.pass(5_000)
        assert.deepEqual([node.cluster().healthy, node.cluster().warnings], [true, []])
      },
      FAST,
    ))

test('P10: under a policy, a node that does not know policies learns of no entity', () =>
  withCluster(
    2,
    async (cluster) => {
      const [node, old, before, after] = [cluster.node(0), cluster.node(1), new Agent(0), new Agent(1)]
      await old.stop()
      await startAs(cluster, old, without('policy'))
      await cluster.pass(3_000)
      await node.register(before)
      const policy = { replaces: [], text: formatPolicySettings(parsePolicySettings('{"access":{"read":"token"}}')) }
      const decision = { kind: 'policy', subjects: [], policy, issuedAtMs: Math.floor(node.nowMs()) }
      await cluster.until(node.registry.cluster.decide(signDecision(testClusterSigner, decision)))
      await cluster.pass(1_000)
      await node.register(after)
      await cluster.pass(10_000)
      assert.deepEqual([...old.state.entities.keys()], [before.id])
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
