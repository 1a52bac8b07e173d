/** Tokens of the cluster at nodes that are not well. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ClusterTokens } from '@rollcall/core'
import { type Decision, hashOfToken, ok, setRule, signDecision, tokenIdOf } from '@rollcall/protocol'
import { testClusterSigner } from '@rollcall/testkit'
import { Agent } from '../../../registry/runtime/test/support/agent.ts'
import { TestCluster, type TestNode, withCluster } from '../../../registry/runtime/test/support/cluster.ts'
import { clusterTokens } from '../src/cluster-tokens.ts'

const decide = async (cluster: TestCluster, decision: Omit<Decision, 'issuedAtMs' | 'subjects'>): Promise<void> => {
  const node = cluster.node(0)
  const signed = signDecision(testClusterSigner, { issuedAtMs: Math.floor(node.nowMs()), subjects: [], ...decision })
  assert.ok((await cluster.until(node.registry.cluster.decide(signed))).ok)
  await cluster.pass(1_000)
}

const grant = (cluster: TestCluster, token: string): Promise<void> =>
  decide(cluster, {
    kind: 'grant',
    grant: { sha256: hashOfToken(token), scopes: ['admin'], teams: [], expiresAtMs: undefined, note: '' },
  })

const revoke = (cluster: TestCluster, token: string): Promise<void> =>
  decide(cluster, { kind: 'revoke', tokenId: tokenIdOf(hashOfToken(token)) })

const TOKENS = ['rcc_first', 'rcc_second', 'rcc_kept'] as const

/** A revocation also travels as a rule (P4c), so the first token is refused for good even then. */
const BEFORE_DECISIONS = ['unauthenticated', 'node_not_ready', 'node_not_ready']

const verdictsAt = (node: TestNode): Promise<unknown[]> =>
  Promise.all(
    TOKENS.map(async (token) => {
      const checked = await clusterTokens(node.registry.cluster, node.clock).check(token)
      return checked?.ok ? 'ok' : checked?.code
    }),
  )

test('P4, S3c: a node whose store fails applies revocations in memory, and its peers know that it is not ready', () =>
  withCluster(2, async (cluster) => {
    const [a, b] = [cluster.node(0), cluster.node(1)]
    const isReadyAtPeer = (): boolean | undefined => a.cluster().nodes.find(({ id }) => id === b.id)?.ready
    for (const token of TOKENS) await grant(cluster, token)
    b.failWrites(true)
    await a.register(new Agent(1))
    await cluster.pass(6_000)
    await revoke(cluster, 'rcc_first')
    await revoke(cluster, 'rcc_second')
    await cluster.pass(6_000)
    assert.deepEqual(await verdictsAt(b), ['unauthenticated', 'unauthenticated', 'ok'])
    assert.deepEqual(
      [isReadyAtPeer(), a.cluster().healthy, a.cluster().reasons.map((text) => text.split(',')[0])],
      [false, false, ['node-1 cannot use its store']],
    )

    b.failWrites(false)
    await cluster.pass(12_000)
    assert.deepEqual([isReadyAtPeer(), a.cluster().healthy], [true, true])
    await a.stop()
    await b.crash()
    await cluster.until(b.start())
    await cluster.pass(12_000)
    assert.deepEqual(await verdictsAt(b), ['unauthenticated', 'unauthenticated', 'ok'], 'they have reached the disk')
  }))

test('P4: a revocation that is sent to a node whose store fails counts there, and is not reported as done', () =>
  withCluster(1, async (cluster) => {
    const node = cluster.node(0)
    for (const token of TOKENS) await grant(cluster, token)
    node.failWrites(true)
    await Promise.allSettled([node.register(new Agent(1))])
    const revocation = { kind: 'revoke', tokenId: tokenIdOf(hashOfToken('rcc_first')), subjects: [] } as const
    const signed = signDecision(testClusterSigner, { issuedAtMs: Math.floor(node.nowMs()), ...revocation })
    const { code, message } = await cluster.until(node.registry.cluster.decide(signed))
    assert.deepEqual([code, await verdictsAt(node)], ['storage_unavailable', ['unauthenticated', 'ok', 'ok']])
    assert.match(message, /send it to another node/)
    assert.equal(node.registry.cluster.tokens.list().length, TOKENS.length)
    node.failWrites(false)
  }))

test('P4: a restarted node accepts no token until it has the decisions of a ready peer, or is ready itself', () =>
  withCluster(2, async (cluster) => {
    const [a, b] = [cluster.node(0), cluster.node(1)]
    for (const token of TOKENS) await grant(cluster, token)
    await b.stop()
    await revoke(cluster, 'rcc_first')
    const mesh = a.mesh ?? assert.fail()
    const answer = mesh.answer.bind(mesh)
    const withheld = new Set(['/rollcall/decisions/1', '/rollcall/sync/1'])
    mesh.answer = async (protocol, body, from) =>
      withheld.has(protocol) ? { ok: false } : answer(protocol, body, from)
    await cluster.until(b.start())
    await cluster.pass(2_000)
    assert.deepEqual(await verdictsAt(b), BEFORE_DECISIONS)
    withheld.delete('/rollcall/decisions/1')
    await cluster.pass(2_000)
    assert.deepEqual([b.isReady, await verdictsAt(b)], [false, ['unauthenticated', 'ok', 'ok']])
  }))

test('P4: a sync does not make a restarted node ready if fetching the decisions has failed', () =>
  withCluster(2, async (cluster) => {
    const [a, b] = [cluster.node(0), cluster.node(1)]
    await grant(cluster, 'rcc_first')
    await grant(cluster, 'rcc_kept')
    await b.stop()
    await revoke(cluster, 'rcc_first')
    await grant(cluster, 'rcc_second')
    const answer = a.mesh.answer.bind(a.mesh)
    a.mesh.answer = async (protocol, body, from) =>
      protocol === '/rollcall/decisions/1' ? { ok: false } : answer(protocol, body, from)
    await cluster.until(b.start())
    await cluster.pass(2_000)
    assert.deepEqual([b.isReady, await verdictsAt(b)], [false, BEFORE_DECISIONS])
    a.mesh.answer = answer
    await cluster.pass(6_000)
    assert.deepEqual([b.isReady, await verdictsAt(b)], [true, ['unauthenticated', 'ok', 'ok']])
  }))

/** Two full nodes and an edge node. All but the first are down during `change`, and the first then fails to answer `protocol`. */
const afterMissing = async (t, change, protocol) => {
  const cluster = new TestCluster(3)
  const [current, full, edge] = [cluster.node(0), cluster.node(1), cluster.node(2)]
  current.settings = { url: 'http://10.0.0.1' }
  edge.settings = { mode: 'edge' }
  await cluster.start()
  t.after(() => cluster.stop())
  for (const token of TOKENS) await grant(cluster, token)
  for (const node of [full, edge]) await node.stop()
  await change(cluster)
  const answer = current.mesh.answer.bind(current.mesh)
  current.mesh.answer = async (asked, body, from) => (asked === protocol ? { ok: false } : answer(asked, body, from))
  for (const node of [full, edge]) await cluster.until(node.start())
  await cluster.pass(5_000)
  const heal = () => {
    current.mesh.answer = answer
    return cluster.pass(3_000)
  }
  return { full, edge, heal, isReadyFor: (use) => edge.registry.cluster.readiness(use).ready }
}

test('P4, S4d: a restarted edge node accepts no token, and vouches for none, until it has the decisions of a ready full node', async (t) => {
  const change = (cluster) => revoke(cluster, 'rcc_first')
  const { full, edge, heal, isReadyFor } = await afterMissing(t, change, '/rollcall/decisions/1')
  for (const node of [edge, full]) assert.deepEqual(await verdictsAt(node), BEFORE_DECISIONS)
  assert.deepEqual([isReadyFor('reads'), isReadyFor('sessions'), edge.registry.rules.isCurrent], [false, true, false])
  await heal()
  assert.deepEqual([isReadyFor('reads'), await verdictsAt(edge)], [true, ['unauthenticated', 'ok', 'ok']])
})

test('Q7, S4d: a restarted edge node waits for the logins that were ended while it was down', async (t) => {
  const key = { kind: 'ended_logins', subject: 'https://login.example#7' }
  const plan = ok({ drafts: [setRule(key)], deeds: [{ action: 'end_logins', subject: 'login' }] })
  const change = async (cluster) =>
    assert.ok((await cluster.until(cluster.node(0).registry.rules.change(() => plan, {}))).ok)
  const { edge, heal, isReadyFor } = await afterMissing(t, change, '/rollcall/rules/1')
  const { rules } = edge.registry
  assert.deepEqual([isReadyFor('reads'), rules.isCurrent], [false, false])
  await heal()
  assert.deepEqual([isReadyFor('reads'), rules.isCurrent, rules.get(key) !== undefined], [true, true, true])
})

test('P4b: a token ends after the overlap of its successor, in whichever order the two arrive', () => {
  const grantOf = (token, more) => ({ sha256: hashOfToken(token), scopes: [], teams: [], note: '', ...more })
  const id = tokenIdOf(hashOfToken('rcc_first'))
  const grants = [
    grantOf('rcc_first', { expiresAtMs: 900 }),
    grantOf('rcc_second', { replaces: { id, firstId: id, endsAtMs: 500 } }),
  ]
  for (const order of [grants, grants.toReversed()]) {
    const tokens = new ClusterTokens()
    for (const grant of order) tokens.apply({ grant, issuedAtMs: 1 })
    assert.equal(tokens.find(hashOfToken('rcc_first')).expiresAtMs, 500)
  }
})
