/** Tokens of the cluster at nodes that are not well. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Decision, hashOfToken, signDecision, tokenIdOf } from '@rollcall/protocol'
import { testClusterSigner } from '@rollcall/testkit'
import { Agent } from '../../runtime/test/support/agent.ts'
import { type TestCluster, type TestNode, withCluster } from '../../runtime/test/support/cluster.ts'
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
      [isReadyAtPeer(), a.cluster().healthy, a.cluster().reasons],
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
    assert.deepEqual(await verdictsAt(b), Array(3).fill('node_not_ready'))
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
    assert.deepEqual([b.isReady, await verdictsAt(b)], [false, Array(3).fill('node_not_ready')])
    a.mesh.answer = answer
    await cluster.pass(6_000)
    assert.deepEqual([b.isReady, await verdictsAt(b)], [true, ['unauthenticated', 'ok', 'ok']])
  }))
