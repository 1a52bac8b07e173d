import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { nativeSigner } from '@rollcall/identity/node'
import {
  encodeStatus,
  issueCertificate,
  type MemberSigner,
  type NodeId,
  type NodeStatus,
  nodeIdOf,
  sealEnvelope,
  signAuditHead,
  signDecision,
} from '@rollcall/protocol'
import { testClusterSigner, testMember } from '@rollcall/testkit'
import { TestCluster } from './support/cluster.ts'

const signerOf = (byte: number) => nativeSigner(new Uint8Array(32).fill(byte))

/** A node with a certificate of another cluster. */
const outsider = (byte: number): MemberSigner => {
  const signer = signerOf(byte)
  return { ...signer, certificate: issueCertificate(signerOf(200), nodeIdOf(signer.publicKey), 0) }
}

const statusOf = (signer: MemberSigner, clockMs: number): Uint8Array => {
  const node = nodeIdOf(signer.publicKey)
  const status: NodeStatus = {
    clockMs,
    run: clockMs,
    sequence: 1,
    number: 0,
    name: 'guest',
    url: `http://${node.slice(-6)}.example`,
    mode: 'full',
    version: 'test',
    ready: true,
    digest: new Uint8Array(16),
    counts: { active: 0, inactive: 0, tombstones: 0 },
    addresses: [`/memory/nowhere/p2p/${node}`, '/ip4/127.0.0.1/tcp/1/ws'],
    audit: signAuditHead({ number: 0, hash: new Uint8Array(32) }, signer),
    full: false,
    decisions: new Uint8Array(16),
  }
  return sealEnvelope('status', encodeStatus(status), signer)
}

/** Runs a cluster of one node, and a member that publishes arbitrary messages. */
const withMember = async (use: (cluster: TestCluster, publish: (bytes: Uint8Array) => void) => Promise<void>) => {
  const cluster = new TestCluster(1)
  await cluster.start()
  const member = testMember(signerOf(100))
  const mesh = cluster.network.createMesh({
    nodeId: nodeIdOf(member.publicKey),
    certificate: member.certificate,
    join: [`/memory/${cluster.node(0).id}`],
  })
  await mesh.start({
    admits: async () => true,
    onMessage: async () => 'accept',
    onRequest: async () => Promise.reject(new Error('no answer')),
    onPeerConnected: () => undefined,
    onPeerDisconnected: () => undefined,
  })
  await cluster.pass(5_000)
  assert.deepEqual(mesh.connectedPeers(), [cluster.node(0).id])
  await use(cluster, (bytes) => mesh.publish('rollcall/status/1', bytes))
  await mesh.stop()
}

const knownNodes = (cluster: TestCluster): NodeId[] =>
  cluster
    .node(0)
    .cluster()
    .nodes.map(({ id }) => id)

describe('C1: a message requires a certificate of its origin', () => {
  test('a member cannot publish messages of invented nodes', () =>
    withMember(async (cluster, publish) => {
      for (let byte = 101; byte < 110; byte++) publish(statusOf(outsider(byte), cluster.node(0).nowMs()))
      const real = testMember(signerOf(110))
      publish(statusOf(real, cluster.node(0).nowMs()))
      await cluster.pass(1_000)
      const known = knownNodes(cluster)
      assert.ok(known.includes(nodeIdOf(real.publicKey)))
      for (let byte = 101; byte < 110; byte++) assert.ok(!known.includes(nodeIdOf(signerOf(byte).publicKey)))
    }))

  test('G5a: nodes do not dial the addresses of invented nodes', () =>
    withMember(async (cluster, publish) => {
      const { mesh } = cluster.node(0)
      const learned: string[] = []
      assert.ok(mesh)
      mesh.learn = (_, addresses) => learned.push(...addresses)
      for (let byte = 101; byte < 110; byte++) publish(statusOf(outsider(byte), cluster.node(0).nowMs()))
      const real = testMember(signerOf(110))
      publish(statusOf(real, cluster.node(0).nowMs()))
      await cluster.pass(1_000)
      assert.deepEqual(learned, [`/memory/nowhere/p2p/${nodeIdOf(real.publicKey)}`])
    }))

  test('invented nodes do not influence the clock check', () =>
    withMember(async (cluster, publish) => {
      for (let byte = 101; byte < 110; byte++) publish(statusOf(outsider(byte), cluster.node(0).nowMs() + 600_000))
      await cluster.pass(1_000)
      assert.deepEqual(cluster.node(0).registry.cluster.readiness(), { ready: true })
    }))
})

describe('C3a: a removed node is excluded from the cluster', () => {
  const removal = (cluster: TestCluster, index: number, kind: 'remove' | 'ban' = 'remove'): Uint8Array => {
    const { id } = cluster.node(index)
    return signDecision(testClusterSigner, { kind, subjects: [id], issuedAtMs: cluster.node(index).nowMs() })
  }
  const peersOf = (cluster: TestCluster, index: number): readonly NodeId[] =>
    cluster.node(index).mesh?.connectedPeers() ?? []

  test('C3: unless the decision is dated further ahead than the clock skew', async () => {
    const cluster = new TestCluster(2)
    await cluster.start()
    const { id, registry } = cluster.node(0)
    const issuedAtMs = cluster.node(0).nowMs() + 61_000
    const future = signDecision(testClusterSigner, { kind: 'remove', subjects: [id], issuedAtMs })
    const rejected = await cluster.until(registry.cluster.decide(future))
    assert.equal(rejected.ok ? 'ok' : rejected.code, 'clock_skew')
    await cluster.stop()
  })

  test('by every node within 10 s, and reports so itself', async () => {
    const cluster = new TestCluster(4)
    await cluster.start()
    const taken = await cluster.until(cluster.node(0).registry.cluster.decide(removal(cluster, 3)))
    assert.ok(taken.ok)
    await cluster.pass(10_000)
    for (const index of [0, 1, 2]) assert.equal(peersOf(cluster, index).length, 2)
    assert.deepEqual(peersOf(cluster, 3), [])
    const readiness = cluster.node(3).registry.cluster.readiness()
    assert.match(readiness.ready ? '' : readiness.reason, /removed from the cluster/)
    await cluster.stop()
  })

  test('also by a node that was disconnected, and after a restart', async () => {
    const cluster = new TestCluster(3)
    await cluster.start()
    await cluster.node(1).crash()
    assert.ok((await cluster.until(cluster.node(0).registry.cluster.decide(removal(cluster, 2)))).ok)
    await cluster.pass(10_000)
    await cluster.until(cluster.node(1).start())
    await cluster.pass(20_000)
    assert.deepEqual(peersOf(cluster, 1), [cluster.node(0).id])
    await cluster.node(0).crash()
    await cluster.until(cluster.node(0).start())
    await cluster.pass(20_000)
    assert.deepEqual(peersOf(cluster, 0), [cluster.node(1).id])
    await cluster.stop()
  })

  test('only by a decision signed with the cluster key', async () => {
    const cluster = new TestCluster(2)
    await cluster.start()
    const forged = signDecision(signerOf(200), { kind: 'ban', subjects: [cluster.node(1).id], issuedAtMs: 1 })
    const rejected = await cluster.until(cluster.node(0).registry.cluster.decide(forged))
    assert.equal(rejected.ok ? 'ok' : rejected.code, 'signature_invalid')
    await cluster.pass(10_000)
    assert.equal(peersOf(cluster, 0).length, 1)
    await cluster.stop()
  })
})

test('a dead node can be forgotten, also across a restart, and is listed again when it returns', async () => {
  const cluster = new TestCluster(2)
  await cluster.start()
  const [node, other] = [cluster.node(0), cluster.node(1)]
  const forget = async (): Promise<string> => {
    const result = await cluster.until(node.registry.cluster.forget(other.id))
    return result.ok ? 'ok' : result.code
  }
  assert.equal(await forget(), 'validation_failed', 'it was heard recently')
  await other.crash()
  await cluster.pass(cluster.settings.thresholdMs + cluster.settings.flushIntervalMs)
  assert.deepEqual(knownNodes(cluster), [node.id, other.id])
  assert.equal(await forget(), 'ok')
  assert.equal(await forget(), 'not_found')
  await node.crash()
  await cluster.until(node.start())
  assert.deepEqual(knownNodes(cluster), [node.id])
  await cluster.until(other.start())
  await cluster.pass(20_000)
  assert.deepEqual(knownNodes(cluster), [node.id, other.id])
  await cluster.stop()
})
