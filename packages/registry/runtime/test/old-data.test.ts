import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hashOfToken, signDecision, tokenIdOf } from '@rollcall/protocol'
import { testClusterSigner } from '@rollcall/testkit'
import { withCluster } from './support/cluster.ts'

const HOUR_MS = 3_600_000
const grant = { sha256: hashOfToken('leaver'), scopes: ['call'], teams: [], note: '' }
const tokenId = tokenIdOf(grant.sha256)

/** The first node stops, the others revoke a token, and then all are down for this long. */
const afterOutage = (downMs, run) =>
  withCluster(3, async (cluster) => {
    const [old, ...others] = cluster.nodes
    const decide = async (fields) => {
      const decision = signDecision(testClusterSigner, { subjects: [], issuedAtMs: others[0].nowMs(), ...fields })
      assert.ok((await cluster.until(others[0].registry.cluster.decide(decision))).ok)
      await cluster.pass(10_000)
    }
    await decide({ kind: 'grant', grant })
    await old.stop()
    await decide({ kind: 'revoke', tokenId })
    for (const node of others) await node.stop()
    await cluster.pass(downMs)
    const start = async (...nodes) => {
      for (const node of nodes) await cluster.until(node.start())
      await cluster.pass(60_000)
    }
    const accepts = () => old.registry.cluster.knowsRevocations() && !old.registry.cluster.tokens.isRevoked(tokenId)
    await run({ cluster, old, others, start, accepts })
  })

test('S4e: a node that was down for hours accepts no token, also after a restart, until it meets one that waits too', () =>
  afterOutage(2 * HOUR_MS, async ({ old, others, start, accepts }) => {
    for (const end of ['stop', 'crash', undefined]) {
      await start(old)
      assert.deepEqual([accepts(), old.registry.rules.isCurrent], [false, false])
      assert.match(old.registry.cluster.readiness().reason, /rollcall node trust-data/)
      if (end) await old[end]()
    }
    await start(others[0])
    assert.deepEqual([old.isReady, others[0].isReady, accepts()], [true, true, false])

    for (const node of [old, others[0]]) await node.stop()
    await start(old)
    assert.ok(old.isReady)
  }))

test('S4e: the wait outlasts the time after which a node forgets silent members', () =>
  afterOutage(2 * HOUR_MS, async ({ cluster, old, start }) => {
    old.settings = { forgetMs: 600_000 }
    await start(old)
    await cluster.pass(1_200_000)
    assert.equal(old.isReady, false)
  }))

test('S4e: a node that does not wait uses up the trust, so that no later copy of its disk has it', () =>
  withCluster(2, async (cluster) => {
    const [node] = cluster.nodes
    node.isTrusted = true
    await cluster.pass(2_000)
    assert.equal(node.isTrusted, false)
  }))

test('S4e: a whole cluster starts by itself after a night without power', () =>
  afterOutage(10 * HOUR_MS, async ({ cluster, start, accepts }) => {
    await start(...cluster.nodes)
    assert.deepEqual([cluster.nodes.map(({ isReady }) => isReady), accepts()], [[true, true, true], false])
  }))

test('S4c: after a short outage, a node goes on alone', () =>
  afterOutage(HOUR_MS / 2, async ({ old, start }) => {
    await start(old)
    assert.ok(old.isReady)
  }))

for (const when of ['before its start', 'while it waits'])
  test(`S4e: the operator can trust the data of a node ${when}`, () =>
    afterOutage(2 * HOUR_MS, async ({ cluster, old, start }) => {
      if (when === 'while it waits') await start(old)
      old.isTrusted = true
      await (when === 'while it waits' ? cluster.pass(2_000) : start(old))
      assert.deepEqual([old.isReady, old.isTrusted], [true, false])
    }))
