/** Cost and order of repairs between nodes (S1, S2). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MeshError, type MeshHandlers } from '@rollcall/core'
import { nativeSigner } from '@rollcall/identity/node'
import { encode, LIMITS, type NodeId, nodeIdOf } from '@rollcall/protocol'
import { ManualClock, testMember } from '@rollcall/testkit'
import { Busy, SyncLock } from '../src/replication/sync/sync-lock.ts'
import { Agent } from './support/agent.ts'
import { TestCluster } from './support/cluster.ts'

const [LESS, SELF, MORE] = [1, 2, 3].map((byte) => nodeIdOf(new Uint8Array(32).fill(byte))).sort() as [
  NodeId,
  NodeId,
  NodeId,
]

test('S2: entries from many peers at once are verified in slices, one per event-loop iteration', async () => {
  const cluster = new TestCluster(4)
  await cluster.start()
  try {
    const [newcomer, ...others] = cluster.nodes
    assert.ok(newcomer && others[0])
    cluster.network.partition([newcomer.id])
    await cluster.pass(60_000)
    for (let number = 0; number < 150; number++) await others[0].register(new Agent(number))
    await cluster.pass(10_000)
    cluster.network.blockTopics(true)
    newcomer.verifiedAtOnce = 0
    cluster.network.heal()
    await cluster.pass(90_000)
    assert.equal(new Set(cluster.nodes.map((node) => node.registry.cluster.self().digest)).size, 1)
    // A slice has 16 entries.
    assert.ok(newcomer.verifiedAtOnce > 0 && newcomer.verifiedAtOnce <= 16, `${newcomer.verifiedAtOnce} at once`)
  } finally {
    await cluster.stop()
  }
})

test('S2, G3: a gossip message with many entries is verified in slices', async () => {
  const cluster = new TestCluster(2, { batchWindowMs: 500 })
  await cluster.start()
  try {
    const [first, second] = [cluster.node(0), cluster.node(1)]
    second.verifiedAtOnce = 0
    for (let number = 0; number < 60; number++) await first.register(new Agent(number))
    await cluster.pass(2_000)
    assert.equal(second.registry.cluster.self().digest, first.registry.cluster.self().digest)
    // 16 entries, and the envelope of the first message.
    assert.ok(second.verifiedAtOnce > 1 && second.verifiedAtOnce <= 17, `${second.verifiedAtOnce} at once`)
  } finally {
    await cluster.stop()
  }
})

test('S1: after a partition each node receives every missing entry only once', async () => {
  const cluster = new TestCluster(5)
  await cluster.start()
  try {
    const [a, b] = [cluster.node(0), cluster.node(3)]
    const agents = Array.from({ length: 60 }, (_, number) => new Agent(number))
    for (const agent of agents) await a.register(agent)
    await cluster.pass(10_000)
    cluster.network.partition([a.id, cluster.node(1).id, cluster.node(2).id])
    await cluster.pass(60_000)
    for (const agent of agents.slice(0, 20)) await a.update(agent, { summary: 'Changed on one side.' })
    for (const agent of agents.slice(20, 40)) await b.update(agent, { summary: 'Changed on the other side.' })
    await cluster.pass(10_000)
    const before = repairs(cluster)
    // Gossip stays blocked. Otherwise the origins would retransmit the few missing messages (G4).
    cluster.network.blockTopics(true)
    cluster.network.heal()
    await cluster.pass(90_000)
    assert.equal(new Set(cluster.nodes.map((node) => node.registry.cluster.self().digest)).size, 1)
    // Three nodes lacked the 20 entries of the other side, and two nodes those of the first.
    assert.equal(repairs(cluster) - before, 5 * 20)
  } finally {
    await cluster.stop()
  }
})

test('S1c: a repair includes entries that change while it runs', async () => {
  const cluster = new TestCluster(2)
  await cluster.start()
  try {
    // The node with the lesser id starts; here it has no entries.
    const [b, a] = [cluster.node(0), cluster.node(1)].sort((one, other) => (one.id < other.id ? -1 : 1))
    assert.ok(a && b)
    await cluster.pass(10_000)
    cluster.network.partition([a.id])
    // Several repair batches are needed, so the newest entries are transferred before the oldest are compared.
    const agents = Array.from({ length: 700 }, (_, number) => new Agent(number))
    for (const agent of agents) await a.register(agent)
    const [oldest] = agents
    assert.ok(oldest)
    cluster.network.blockTopics(true)
    let held = 0
    let changing: ReturnType<typeof a.registry.entities.update> | undefined
    for (const { mesh } of [a, b]) {
      assert.ok(mesh)
      const request = mesh.request.bind(mesh)
      mesh.request = (...asked) => {
        if (held === 0 && b.registry.cluster.self().counts.inactive > 0) {
          held = b.registry.cluster.self().counts.inactive
          const operation = oldest.update(a.nowMs(), { summary: 'Changed while a repair ran.' })
          changing = a.registry.entities.update(oldest.id, operation, { requestId: 'u', address: '127.0.0.1' })
        }
        return request(...asked)
      }
    }
    const ended = (): number =>
      [a, b].reduce((sum, { metrics }) => sum + metrics.counted('sync_rounds_total', { outcome: 'repaired' }), 0)
    const before = ended()
    cluster.network.heal()
    // Stops here, because the next repair would hide omissions of the first.
    for (let ms = 0; ms < 40_000 && ended() === before; ms += 10) await cluster.pass(10)
    assert.equal(ended(), before + 1)
    assert.ok(held > 0 && held < 700, `${held} entries were transferred`)
    assert.equal((await changing)?.ok, true)
    assert.equal(new Set(cluster.nodes.map((node) => node.registry.cluster.self().digest)).size, 1)
  } finally {
    await cluster.stop()
  }
})

const repairs = (cluster: TestCluster): number =>
  cluster.nodes.reduce((sum, { metrics }) => sum + metrics.counted('sync_repairs_total'), 0)

const lockOf = (self: NodeId, clock = new ManualClock(), isReady = true): SyncLock =>
  new SyncLock({ clock, self, isReady: () => isReady })

/** Starts a repair that runs until `end` is called. */
const openRepair = (lock: SyncLock, peer: NodeId): { readonly done: Promise<void>; readonly end: () => void } => {
  let end = (): void => undefined
  const done = lock.acquire(peer, () => new Promise<void>((resolve) => (end = resolve)))
  return { done, end: () => end() }
}

test('S1b: a node runs one repair at a time, its own or that of one peer', async () => {
  const lock = lockOf(SELF)
  assert.equal(lock.admit(LESS), true)
  assert.equal(lock.admit(MORE), false)
  assert.equal(lock.admit(LESS), true)
  assert.equal(lock.release(MORE), false)
  assert.equal(lock.release(LESS), true)
  assert.equal(lock.admit(MORE), true)
  await assert.rejects(openRepair(lock, LESS).done, Busy)
  assert.equal(lock.release(MORE), true)
  const repair = openRepair(lock, MORE)
  await Promise.resolve()
  assert.equal(lock.admit(LESS), false)
  repair.end()
  await repair.done
  assert.equal(lock.admit(LESS), true)
})

test('S1: if two nodes start with each other at the same time, the repair of the lesser id continues', async () => {
  const [greater, lesser] = [lockOf(MORE), lockOf(LESS)]
  openRepair(greater, LESS)
  openRepair(lesser, MORE)
  await Promise.resolve()
  assert.equal(greater.admit(LESS), true)
  assert.equal(greater.isExpired(), true)
  assert.equal(lesser.admit(MORE), false)
  assert.equal(lesser.isExpired(), false)
})

test('S1f: a lock expires after five seconds of silence, or after ten seconds if others wait', () => {
  const clock = new ManualClock()
  const lock = lockOf(SELF, clock)
  assert.equal(lock.admit(LESS), true)
  clock.advance(5_000)
  assert.equal(lock.admit(MORE), true)
  for (let second = 0; second < 30; second++) {
    clock.advance(1_000)
    assert.equal(lock.admit(MORE), true, 'no other node waits')
  }
  assert.equal(lock.admit(LESS), true)
  for (let second = 1; second < 10; second++) {
    clock.advance(1_000)
    assert.equal(lock.admit(MORE), false)
    assert.equal(lock.admit(LESS), true)
  }
  clock.advance(1_000)
  assert.equal(lock.admit(LESS), false)
  assert.equal(lock.admit(MORE), true)
})

test('S1b: the lock goes to the node that held it longest ago, this node included', async () => {
  const clock = new ManualClock()
  const lock = lockOf(SELF, clock)
  const served: NodeId[] = []
  // Two peers request and release the lock constantly; this node requests it every two seconds.
  for (let ms = 0; ms < 12_000; ms += 100) {
    for (const peer of [LESS, MORE]) {
      if (lock.admit(peer) && served.at(-1) !== peer) served.push(peer)
    }
    if (ms % 1_000 === 900) for (const peer of [LESS, MORE]) lock.release(peer)
    if (ms % 2_000 === 0)
      await lock.acquire(LESS, async () => served.push(SELF)).catch((error) => assert.ok(error instanceof Busy))
    clock.advance(100)
  }
  for (const who of [LESS, SELF, MORE]) assert.ok(served.filter((one) => one === who).length >= 3, served.join())
})

test('S1b: an own repair that never ends gives way to the next one', async () => {
  const clock = new ManualClock()
  const lock = lockOf(SELF, clock, false)
  const first = openRepair(lock, LESS)
  await Promise.resolve()
  clock.advance(60_000)
  assert.equal(lock.admit(MORE), false)
  assert.equal(lock.isExpired(), false, 'a node that is not ready waits for no peer')
  const second = openRepair(lock, MORE)
  assert.equal(lock.isExpired(), true)
  first.end()
  await first.done
  await Promise.resolve()
  second.end()
  await second.done
})

test('S1b: two peers that request ranges constantly block neither a new node nor other repairs', async () => {
  const cluster = new TestCluster(3)
  cluster.node(0).settings = { joins: false }
  const [a, b, late] = [cluster.node(0), cluster.node(1), cluster.node(2)]
  for (const node of [a, b]) await cluster.until(node.start())
  const attackers = [201, 202].map((byte) => {
    const { publicKey, certificate } = testMember(nativeSigner(new Uint8Array(32).fill(byte)))
    return cluster.network.createMesh({
      nodeId: nodeIdOf(publicKey),
      certificate,
      join: [a, b].map(({ id }) => `/memory/${id}`),
    })
  })
  let isOver = false
  try {
    for (const mesh of attackers) {
      await mesh.start(IDLE_HANDLERS)
      const ask = (peer: NodeId): void => {
        if (isOver) return
        const options = { timeoutMs: 3_000, maxResponseBytes: LIMITS.requestBytesMax }
        // No set has this fingerprint, so there is always a difference.
        const body = encode(['ranges', [[null, 1, new Uint8Array(16)]]])
        mesh.request(peer, '/rollcall/sync/1', body, options).catch((error) => assert.ok(error instanceof MeshError))
        cluster.clock.schedule(200, () => ask(peer))
      }
      await cluster.pass(1_000)
      for (const peer of mesh.connectedPeers()) ask(peer)
    }
    for (let number = 0; number < 30; number++) await a.register(new Agent(number))
    await cluster.until(late.start())
    await cluster.pass(10_000)
    assert.equal(late.registry.cluster.readiness().ready, true)
    cluster.network.blockTopics(true)
    for (let number = 30; number < 60; number++) await a.register(new Agent(number))
    await cluster.pass(60_000)
    assert.deepEqual(
      cluster.nodes.map(({ registry }) => registry.cluster.self().counts.inactive),
      [60, 60, 60],
    )
  } finally {
    isOver = true
    for (const mesh of attackers) await cluster.until(mesh.stop())
    await cluster.stop()
  }
})

const IDLE_HANDLERS: MeshHandlers = {
  admits: () => Promise.resolve(true),
  onMessage: () => Promise.resolve('accept'),
  onRequest: () => Promise.reject(new Error('no answer')),
  onPeerConnected: () => undefined,
  onPeerDisconnected: () => undefined,
}
