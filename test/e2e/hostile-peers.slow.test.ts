/** Peers that send requests without pause, and their effect on others. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { encode, LIMITS } from '@rollcall/protocol'
import { selfOf } from './support/cluster-view.ts'
import { hostilePeer } from './support/hostile-peer.ts'
import { agentsNamed, registerAll } from './support/many-agents.ts'
import { Cluster } from './support/node-process.ts'

const ENTITIES = 30
let cluster: Cluster

before(async () => {
  cluster = await Cluster.start(2)
  const bodies = agentsNamed('early', ENTITIES).map((agent) => ({ id: agent.id, body: agent.registration() }))
  assert.deepEqual(await registerAll(cluster.node(0).url, bodies), [])
})

after(() => cluster?.stop())

test('S1b: two peers that send sync requests continuously do not prevent a new node from joining', async () => {
  const peers = await Promise.all([hostilePeer(cluster.nodes), hostilePeer(cluster.nodes)])
  // This fingerprint never matches, so every request causes work.
  const body = encode(['ranges', [[null, 1, new Uint8Array(16)]]])
  const options = { timeoutMs: 3_000, maxResponseBytes: LIMITS.requestBytesMax }
  const outcomes = { answered: 0, failed: 0 }
  const asking = setInterval(() => {
    for (const mesh of peers) {
      for (const peer of mesh.connectedPeers()) {
        mesh.request(peer, '/rollcall/sync/1', body, options).then(
          () => outcomes.answered++,
          () => outcomes.failed++,
        )
      }
    }
  }, 100)
  try {
    const late = await cluster.add()
    await late.ready()
    assert.equal((await selfOf(late.url)).entities.inactive, ENTITIES)
    assert.ok(outcomes.answered > outcomes.failed, JSON.stringify(outcomes))
  } finally {
    clearInterval(asking)
    await Promise.all(peers.map((mesh) => mesh.stop()))
  }
})
