/** A cluster member publishes entries that their owners never signed. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { MeshHandlers } from '@rollcall/core'
import { nativeSigner } from '@rollcall/identity/node'
import {
  type Delta,
  deltaLayout,
  type Encodable,
  encode,
  encodeTransitions,
  entryDelta,
  nodeIdOf,
  parseEntityId,
  sealEnvelope,
} from '@rollcall/protocol'
import { type MemoryMesh, testMember } from '@rollcall/testkit'
import { Agent } from './support/agent.ts'
import { TestCluster, type TestNode } from './support/cluster.ts'

const RETENTION_MS = 600_000
const signer = testMember(nativeSigner(new Uint8Array(32).fill(77)))
const self = nodeIdOf(signer.publicKey)

/** Runs `run` with two nodes that know 20 agents, and a hostile member connected to both. */
const withHostileMember = async (
  run: (scene: {
    readonly cluster: TestCluster
    readonly agents: readonly Agent[]
    readonly mesh: MemoryMesh
    readonly push: (deltas: readonly Encodable[]) => Promise<void>
  }) => Promise<void>,
  onRequest: MeshHandlers['onRequest'] = () => Promise.reject(new Error('no answer')),
): Promise<void> => {
  const cluster = new TestCluster(2, { retentionMs: RETENTION_MS })
  await cluster.start()
  const mesh: MemoryMesh = cluster.network.createMesh({
    nodeId: self,
    certificate: signer.certificate,
    join: cluster.nodes.map(({ id }) => `/memory/${id}`),
  })
  try {
    const agents = Array.from({ length: 20 }, (_, i) => new Agent(i))
    for (const agent of agents) await cluster.node(0).register(agent)
    await mesh.start({
      admits: () => Promise.resolve(true),
      onMessage: () => Promise.resolve('accept'),
      onRequest,
      onPeerConnected: () => undefined,
      onPeerDisconnected: () => undefined,
    })
    await cluster.pass(5_000)
    assert.equal(mesh.connectedPeers().length, 2)
    const push = async (deltas: readonly Encodable[]): Promise<void> => {
      const body = encode(['deltas', [...deltas]])
      for (const peer of mesh.connectedPeers()) {
        const answer = mesh.request(peer, '/rollcall/sync/1', body, { timeoutMs: 5_000, maxResponseBytes: 1_000_000 })
        // A node may reject the request or drop its content.
        await cluster.until(answer.catch((error: unknown) => error))
      }
      await cluster.pass(1_000)
    }
    await run({ cluster, agents, mesh, push })
  } finally {
    await mesh.stop()
    await cluster.stop()
  }
}

const messageWith = (delta: Delta, number: number, nowMs: number): Uint8Array =>
  sealEnvelope('transitions', encodeTransitions({ run: 1, number, sentAtMs: nowMs, deltas: [delta] }, self), signer)

const silenceOf = (number: number, nowMs: number): Uint8Array => {
  const id = parseEntityId(`zns:${number.toString(16).padStart(32, '0')}`)
  assert.ok(id)
  return messageWith({ kind: 'silence', id, timeMs: nowMs }, number, nowMs)
}

const live = (node: TestNode): number => node.registry.entities.list({ limit: 100, offset: 0 }).total

test('T1: entries without a signature of the owner deregister nothing, at once or after the retention time', async () => {
  await withHostileMember(async ({ cluster, agents, push }) => {
    const stamp = [Math.floor(cluster.node(0).nowMs()), 0, self]
    // A former kind of delta, which deregistered an entity by id and timestamp alone.
    await push(agents.map(({ id }) => [3, id, stamp]))
    for (const agent of agents) {
      const operation = agent.deregistration(cluster.node(0).nowMs())
      const forged = [operation.kind, operation.form, operation.by, operation.text, signer.sign(new Uint8Array())]
      await push([[2, agent.id, encode([agent.id, agent.signer.publicKey, forged, null])]])
    }
    assert.deepEqual(cluster.nodes.map(live), [20, 20])
    await cluster.pass(2 * RETENTION_MS)
    assert.deepEqual(cluster.nodes.map(live), [20, 20])
  })
})

test('M1, M2: entries assembled from old signed operations undo no update and restore no deregistered entity', async () => {
  await withHostileMember(async ({ cluster, agents, push }) => {
    const [updated, ended] = agents
    assert.ok(updated && ended)
    const node = cluster.node(0)
    const recorded = [updated, ended].map(({ id }): Delta => {
      const entry = node.runtime?.inside.state.entities.get(id)?.entry
      assert.ok(entry?.kind === 'record')
      return entryDelta(entry)
    })
    const { id } = updated
    const operation = updated.update(node.nowMs(), { entity_url: 'https://moved.example' })
    const done = await cluster.until(node.registry.entities.update(id, operation, { requestId: 'r', address: 'a' }))
    assert.ok(done.ok)
    await node.deregister(ended)
    await cluster.pass(1_000)
    await push(recorded.map((delta) => deltaLayout(delta)))
    for (const one of cluster.nodes) {
      assert.equal((await one.view(updated))?.record.profile.url, 'https://moved.example')
      const view = await one.registry.entities.get(ended.id, 'local')
      assert.ok(!view.ok && view.code === 'entity_deregistered')
    }
  })
})

test('G7: a flood of valid messages is verified one at a time, so that heartbeats are answered in between', async () => {
  await withHostileMember(async ({ cluster, agents, mesh }) => {
    const node = cluster.node(0)
    const [agent] = agents
    assert.ok(agent)
    node.verifiedAtOnce = 0
    for (let number = 1; number <= 500; number++) {
      mesh.publish('rollcall/transitions/1', silenceOf(number, Math.floor(node.nowMs())))
    }
    assert.equal(await node.beat(agent), 'accepted')
    await cluster.pass(1_000)
    assert.ok(node.verifiedAtOnce < 10, `${node.verifiedAtOnce} signatures verified at once`)
  })
})

test('S3: a member that begins and ends repairs all the time does not cause a broadcast for each', async () => {
  await withHostileMember(async ({ cluster, mesh }) => {
    const [node, other] = [cluster.node(0), cluster.node(1)]
    const statuses = (): number => other.runtime?.inside.state.members.get(node.id)?.status?.sequence ?? 0
    const [before, startMs] = [statuses(), node.nowMs()]
    const options = { timeoutMs: 5_000, maxResponseBytes: 1_000_000 }
    for (let i = 0; i < 100; i++) {
      for (const type of ['ranges', 'hello'])
        await cluster.until(mesh.request(node.id, '/rollcall/sync/1', encode([type, [[null, 0]]]), options))
    }
    await cluster.pass(1_000)
    const seconds = (node.nowMs() - startMs) / 1_000
    assert.ok(statuses() - before <= 3 * seconds, `${statuses() - before} statuses in ${seconds} s`)
  })
})

test('a home node that reports a heartbeat from the future does not change the answers of other nodes', async () => {
  const answer = encode([Number.MAX_SAFE_INTEGER, null])
  await withHostileMember(
    async ({ cluster, agents, mesh }) => {
      const node = cluster.node(0)
      const [agent] = agents
      assert.ok(agent)
      const nowMs = Math.floor(node.nowMs())
      const beat = agent.beat(self, nowMs)
      mesh.publish('rollcall/transitions/1', messageWith({ kind: 'beat', id: agent.id, beat }, 1, nowMs))
      await cluster.pass(1_000)
      const view = await cluster.until(node.registry.entities.get(agent.id, 'fresh'))
      assert.ok(view.ok)
      assert.deepEqual([view.value.homeNode, view.value.lastBeatMs], [self, nowMs])
    },
    () => Promise.resolve(answer),
  )
})

test('G3b: gossip about unknown entities does not keep a node from asking other nodes for a client', async () => {
  await withHostileMember(
    async ({ cluster, mesh }) => {
      const [node, other] = [cluster.node(0), cluster.node(1)]
      const agent = new Agent(900)
      cluster.network.blockTopics(true)
      await other.register(agent)
      await cluster.pass(100)
      cluster.network.blockTopics(false)
      const nowMs = Math.floor(node.nowMs())
      for (let number = 1; number <= 300; number++) {
        const stranger = new Agent(1_000 + number)
        const delta = { kind: 'beat', id: stranger.id, beat: stranger.beat(self, nowMs) } as const
        mesh.publish('rollcall/transitions/1', messageWith(delta, number, nowMs))
      }
      await cluster.pass(50)
      const found = await cluster.until(node.registry.entities.locate(agent.id))
      assert.ok(found.ok, JSON.stringify(found))
    },
    () => new Promise(() => undefined),
  )
})

test('G3b: a member that answers look-ups with heartbeats alone does not keep unknown entities from being reported', async () => {
  const stranger = new Agent(900)
  const answer = encode(['deltas', [deltaLayout({ kind: 'beat', id: stranger.id, beat: stranger.beat(self, 1) })]])
  await withHostileMember(
    async ({ cluster }) => {
      const found = await cluster.until(cluster.node(0).registry.entities.locate(stranger.id))
      assert.equal(found.ok ? '' : found.code, 'entity_not_found')
    },
    () => Promise.resolve(answer),
  )
})

test('G3b: a member that does not answer delays look-ups only once in a while', async () => {
  await withHostileMember(
    async ({ cluster }) => {
      const node = cluster.node(0)
      const startMs = node.nowMs()
      for (let number = 900; number < 905; number++) {
        const found = await cluster.until(node.registry.entities.locate(new Agent(number).id))
        assert.equal(found.ok ? '' : found.code, 'entity_not_found')
      }
      assert.ok(node.nowMs() - startMs < 3_000, `${node.nowMs() - startMs} ms`)
    },
    () => new Promise(() => undefined),
  )
})

test('G3b: a member that answers look-ups with forged entries does not keep unknown entities from being reported', async () => {
  const stranger = new Agent(900)
  const { kind, form, by, text } = stranger.deregistration(1)
  const forged = encode([stranger.id, stranger.signer.publicKey, [kind, form, by, text, new Uint8Array(64)], null])
  await withHostileMember(
    async ({ cluster }) => {
      const found = await cluster.until(cluster.node(0).registry.entities.locate(stranger.id))
      assert.equal(found.ok ? '' : found.code, 'entity_not_found')
    },
    () => Promise.resolve(encode(['deltas', [[2, stranger.id, forged]]])),
  )
})
