/** A member that answers every sync request just before the time limit. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { MeshHandlers } from '@rollcall/core'
import { nativeSigner } from '@rollcall/identity/node'
import { encode, nodeIdOf } from '@rollcall/protocol'
import { type MemoryMesh, testMember } from '@rollcall/testkit'
import { Agent } from './support/agent.ts'
import { TestCluster } from './support/cluster.ts'

const DELAY_MS = 9_000
/** More entities than a repair collects. */
const INVENTED = Array.from({ length: 2_000 }, (_, i) => {
  const id = new Uint8Array(16)
  new DataView(id.buffer).setUint32(0, i + 1)
  return [i === 0 ? 1_000 : 1, id, new Uint8Array(8)]
})
const ID = new Uint8Array(16).fill(1)
let beatMs = 2_000_000_000_000

/** Lists entities that do not exist, and returns one entry or heartbeat at a time. */
const answerTo = (body: Uint8Array): Uint8Array => {
  const text = Buffer.from(body).toString('latin1')
  if (text.includes('hello')) return encode(['hello', [[null, 1, new Uint8Array(16)]]])
  if (text.includes('ranges')) return encode(['ranges', [[null, 2, INVENTED]]])
  if (text.includes('get')) return encode(['deltas', [[6, ID, 1]]])
  beatMs += 1_000
  return encode(['page', [[4, ID, [0, beatMs, 'nonce', new Uint8Array(32), new Uint8Array(64)]]]])
}

const slowPeer = async (cluster: TestCluster): Promise<MemoryMesh> => {
  const { publicKey, certificate } = testMember(nativeSigner(new Uint8Array(32).fill(201)))
  const mesh = cluster.network.createMesh({
    nodeId: nodeIdOf(publicKey),
    certificate,
    join: cluster.nodes.map(({ id }) => `/memory/${id}`),
  })
  const handlers: MeshHandlers = {
    admits: () => Promise.resolve(true),
    onMessage: () => Promise.resolve('accept'),
    onRequest: (_, body) => new Promise((resolve) => cluster.clock.schedule(DELAY_MS, () => resolve(answerTo(body)))),
    onPeerConnected: () => undefined,
    onPeerDisconnected: () => undefined,
  }
  await mesh.start(handlers)
  return mesh
}

const withSlowPeer = async (run: (cluster: TestCluster) => Promise<void>): Promise<void> => {
  const cluster = new TestCluster(3)
  await cluster.start()
  const peer = await slowPeer(cluster)
  try {
    await cluster.pass(30_000)
    await run(cluster)
  } finally {
    await cluster.until(peer.stop())
    await cluster.stop()
  }
}

test('S1f: a member that answers slowly does not keep other nodes from syncing', async () => {
  await withSlowPeer(async (cluster) => {
    cluster.network.blockTopics(true)
    for (let number = 0; number < 30; number++) await cluster.node(0).register(new Agent(number))
    await cluster.pass(120_000)
    assert.deepEqual(
      cluster.nodes.map(({ registry }) => registry.cluster.self().counts.inactive),
      [30, 30, 30],
    )
  })
})

test('a comparison omits a member that answers slowly', async () => {
  await withSlowPeer(async (cluster) => {
    const [a, b, c] = [cluster.node(0), cluster.node(1), cluster.node(2)]
    let compared: readonly string[] = []
    void a.registry.cluster.compare().then(({ nodes }) => {
      compared = nodes
    })
    await cluster.pass(60_000)
    assert.deepEqual(new Set(compared), new Set([a.id, b.id, c.id]))
  })
})
