/** Policies, confirmations and kept heads under faults that need a manual clock or a broken disk. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { auditKey, CLUSTER_KEY_HOLDER, nextLink, putLink, StoreError } from '@rollcall/core'
import { formatPolicySettings, ok, parsePolicySettings, RULE_LIMITS, signDecision } from '@rollcall/protocol'
import { testClusterSigner } from '@rollcall/testkit'
import { Agent } from './support/agent.ts'
import { withCluster } from './support/cluster.ts'

const CONTEXT = { requestId: 'test', address: '', caller: CLUSTER_KEY_HOLDER }
const DISABLE = { kind: 'disable', team: 'payments', service: '', item: '', isOfAdmin: true, isOn: true }
const disabling = (subject) => () => ok({ drafts: [DISABLE], deeds: [{ action: 'disable', subject }] })
const applyAt = (node) => {
  const policy = { replaces: [], text: formatPolicySettings(parsePolicySettings('{"access":{"read":"token"}}')) }
  return node.registry.cluster.decide(
    signDecision(testClusterSigner, { kind: 'policy', subjects: [], policy, issuedAtMs: Math.floor(node.nowMs()) }),
  )
}

test('P7: connected nodes follow a policy within 2 s, an edge node too, and say so', () =>
  withCluster(4, async (cluster) => {
    const edge = cluster.node(3)
    await edge.stop()
    edge.settings = { mode: 'edge' }
    await cluster.until(edge.start())
    await cluster.pass(6_000)
    const [first, startedMs] = [cluster.node(0), cluster.clock.monotonicMs()]
    await cluster.until(applyAt(first))
    assert.deepEqual(await cluster.until(first.registry.cluster.confirmation()), {
      unconfirmed: [],
      stored: 3,
      fullNodes: 3,
    })
    assert.ok(cluster.nodes.every(({ registry }) => registry.cluster.policy.current.applied.length === 1))
    assert.ok(cluster.clock.monotonicMs() - startedMs < 2_000)
  }))

test('P9: a ready node that hears of a policy and cannot fetch it is closed until it can', (t) =>
  withCluster(2, async (cluster) => {
    const [first, { mesh, registry }] = cluster.nodes
    await cluster.pass(6_000)
    const request = mesh.request.bind(mesh)
    t.mock.method(mesh, 'request', (...asked) =>
      asked[1].includes('decisions') ? Promise.reject(new Error('lost')) : request(...asked),
    )
    await cluster.until(applyAt(first))
    await cluster.pass(2_000)
    const differences = registry.cluster.problems().filter(({ kind }) => kind.includes('access'))
    assert.deepEqual([registry.cluster.policy.certainty, differences], ['unsure', []])
    t.mock.restoreAll()
    await cluster.pass(6_000)
    assert.equal(registry.cluster.policy.certainty, 'sure')
  }))

for (const kind of ['rule', 'decision'])
  test(`C3c: a peer whose disk fails at a ${kind} does not confirm it, however often it is asked`, (t) =>
    withCluster(2, async (cluster) => {
      const [first, { store }] = cluster.nodes
      await cluster.pass(6_000)
      const write = store.write.bind(store)
      t.mock.method(store, 'write', (batch, how) =>
        batch.some(({ table }) => table === kind)
          ? Promise.reject(new StoreError('unavailable', 'full'))
          : write(batch, how),
      )
      const { rules, cluster: members } = first.registry
      const stored = async () =>
        (kind === 'rule'
          ? (await rules.change(() => ok({ drafts: [], deeds: [] }), CONTEXT)).value
          : await members.confirmation()
        ).stored
      await cluster.until(kind === 'rule' ? rules.change(disabling('all'), CONTEXT) : applyAt(first))
      await cluster.pass(10_000)
      assert.equal(await cluster.until(stored()), 1)
      t.mock.restoreAll()
      await cluster.pass(40_000)
      assert.equal(await cluster.until(stored()), 2)
    }))

test('A3: beyond their limit, new records replace the oldest, and the chain of a peer keeps all', (t) =>
  withCluster(2, async (cluster) => {
    const [[first, second], { recordsMax }] = [cluster.nodes, RULE_LIMITS]
    RULE_LIMITS.recordsMax = 2
    t.after(() => Object.assign(RULE_LIMITS, { recordsMax }))
    await cluster.pass(6_000)
    for (const subject of ['a', 'b', 'c', 'd'])
      await cluster.until(first.registry.rules.change(disabling(subject), CONTEXT))
    const { rules } = second.runtime.inside.state
    assert.deepEqual(
      rules.oldestRecords(2).map((place) => rules.get({ kind: 'record', place }).texts[2]),
      ['c', 'd'],
    )
    await first.crash()
    const { changes } = await cluster.until(second.registry.audit.changes({ sinceMs: 0, limit: 4 }))
    assert.deepEqual(
      changes.map(({ subject }) => subject),
      ['d', 'c', 'b', 'a'],
    )
  }))

test('A1: the chains of a new cluster have witnesses before the next periodic status', () =>
  withCluster(2, async (cluster) => {
    await cluster.pass(200)
    for (const { registry } of cluster.nodes) assert.equal((await cluster.until(registry.audit.verify())).result, 'ok')
  }))

test('A1b: a running node cannot rewrite a link that is an hour old, even if its chain never gets shorter', () =>
  withCluster(2, async (cluster) => {
    const node = cluster.node(0)
    await cluster.pass(20_000)
    await node.register(new Agent(1))
    await cluster.pass(3_610_000)
    const [before, last] = (await node.registry.audit.links({ after: 0, limit: 100 })).slice(-2)
    const forged = nextLink(before, { ...last.fact, subject: 'somebody else' })
    await node.store.write([putLink(forged)], { durable: true })
    node.runtime.inside.state.auditHead = forged
    await node.register(new Agent(2))
    await cluster.pass(10_000)
    const { result, firstBrokenId } = await cluster.until(node.registry.audit.verify())
    assert.deepEqual([result, firstBrokenId], ['broken', last.number])
  }))

test('A1b: the time of a break stays when its witness restarts', () =>
  withCluster(2, async (cluster) => {
    const [node, witness] = cluster.nodes
    await node.register(new Agent(1))
    await cluster.pass(20_000)
    const { number } = node.runtime.inside.state.auditHead
    await node.crash()
    await node.store.open()
    await node.store.write([{ kind: 'del', table: 'audit', key: auditKey(number) }], { durable: true })
    const timeAfterStartOf = async (one) => {
      await cluster.until(one.start())
      await cluster.pass(100_000)
      return (await cluster.until(node.registry.audit.verify())).afterMs
    }
    const afterMs = await timeAfterStartOf(node)
    await witness.stop()
    assert.deepEqual([afterMs > 0, await timeAfterStartOf(witness)], [true, afterMs])
  }))
