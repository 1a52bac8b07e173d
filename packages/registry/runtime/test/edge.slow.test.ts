/** An edge node holds only the entities that send it heartbeats (F3). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { deltaOf, type EntityState } from '@rollcall/core'
import { nativeSigner } from '@rollcall/identity/node'
import { type EntityId, nodeIdOf } from '@rollcall/protocol'
import { type MemoryMesh, MemoryStore, testMember } from '@rollcall/testkit'
import { decodeSync, encodeSync } from '../src/replication/sync/messages.ts'
import { Agent } from './support/agent.ts'
import { TestCluster, type TestNode } from './support/cluster.ts'
import { Developer } from './support/developer.ts'

/** Runs `work` with two full nodes and one edge node. */
const withEdge = async (
  work: (cluster: TestCluster, nodes: readonly [full: TestNode, other: TestNode, edge: TestNode]) => Promise<void>,
  settings: TestNode['settings'] = {},
): Promise<void> => {
  const cluster = new TestCluster(3)
  const [full, other, edge] = [cluster.node(0), cluster.node(1), cluster.node(2)]
  for (const [i, node] of [full, other].entries()) node.settings = { url: `http://10.0.0.${i + 1}` }
  edge.settings = { mode: 'edge', ...settings }
  await cluster.start()
  try {
    await work(cluster, [full, other, edge])
  } finally {
    await cluster.stop()
  }
}

const held = (node: TestNode): readonly string[] => [...(node.runtime?.inside.state.entities.keys() ?? [])]

test('F3: an edge node holds the entities that beat there, and all nodes show them as active', async () => {
  await withEdge(async (cluster, [full, other, edge]) => {
    const [attached, foreign] = [new Agent(1), new Agent(2)]
    for (const agent of [attached, foreign]) await full.register(agent)
    assert.equal(await full.beat(foreign), 'accepted')
    await cluster.pass(60_000)
    assert.deepEqual(held(edge), [])
    assert.equal(await edge.beat(attached), 'accepted')
    await cluster.pass(1_000)
    assert.deepEqual(held(edge), [attached.id])
    for (const node of [full, other]) {
      assert.equal(await node.status(attached), 'active')
      assert.equal((await node.view(attached))?.homeNode, edge.id)
    }
    await cluster.pass(60_000)
    for (const node of cluster.nodes) assert.deepEqual(node.cluster().reasons, [])
    assert.deepEqual(held(edge), [attached.id])
    assert.deepEqual(
      edge.logged.map(([event]) => event).filter((event) => event.startsWith('entity')),
      ['entity is active'],
    )
  })
})

test('F3: an edge node releases an entity that moved to another node or became silent', async () => {
  await withEdge(async (cluster, [full, , edge]) => {
    const [moving, silent] = [new Agent(1), new Agent(2)]
    for (const agent of [moving, silent]) {
      await full.register(agent)
      assert.equal(await edge.beat(agent), 'accepted')
    }
    const session = full.session(moving)
    for (let minute = 0; minute < 6; minute++) {
      await cluster.pass(60_000)
      assert.equal(await full.beat(moving, session), 'accepted')
    }
    assert.deepEqual(held(edge), [])
    assert.deepEqual([await full.status(moving), await full.status(silent)], ['active', 'inactive'])
    assert.equal(await edge.beat(moving), 'accepted')
    await cluster.pass(60_000)
    assert.equal((await full.view(moving))?.homeNode, edge.id)
  })
})

test('T1, F3: a deregistration ends the session at an edge node, also if gossip lost it', async () => {
  await withEdge(async (cluster, [full, , edge]) => {
    const agents = [new Agent(1), new Agent(2)]
    const revoked: string[] = []
    for (const [i, agent] of agents.entries()) {
      await full.register(agent)
      const session = edge.registry.heartbeats.openSession({
        kind: 'native',
        entities: [agent.id],
        onRevoked: (id, reason) => revoked.push(`${id} ${reason}`),
        onMoved: () => undefined,
      })
      assert.equal(await edge.beat(agent, session), 'accepted')
      cluster.network.blockTopics(i === 1)
      await full.deregister(agent)
      await cluster.pass(i === 0 ? 1_000 : 40_000)
      assert.equal(revoked.pop(), `${agent.id} deregistered`)
    }
  })
})

test('G3b: an entity that was registered again is not deregistered for nodes that missed it', async () => {
  await withEdge(async (cluster, [full, other, edge]) => {
    const agent = new Agent(1)
    await full.register(agent)
    assert.equal(await edge.beat(agent), 'accepted')
    await full.deregister(agent)
    await cluster.pass(1_000)
    assert.deepEqual([await edge.beat(agent), await other.beat(agent)], ['deregistered', 'deregistered'])
    cluster.network.blockTopics(true)
    await full.register(agent)
    assert.deepEqual([await edge.beat(agent), await other.beat(agent)], ['accepted', 'accepted'])
  })
})

test('F3c, S4: without a full node, an edge node is not ready, and no entity is unknown', async () => {
  await withEdge(async (cluster, [full, other, edge]) => {
    const agent = new Agent(1)
    await full.register(agent)
    assert.deepEqual(edge.registry.cluster.readiness(), { ready: true })
    assert.equal(await edge.beat(new Agent(2)), 'not_found')
    cluster.network.partition([full.id, other.id], [edge.id])
    await cluster.pass(20_000)
    assert.deepEqual(edge.registry.cluster.readiness(), {
      ready: false,
      reason: 'this edge node is connected to no full node',
    })
    assert.equal(await edge.beat(agent), 'storage_error')
    const located = await cluster.until(edge.registry.entities.locate(agent.id))
    assert.equal(located.ok ? '' : located.code, 'node_not_ready')
  })
})

test('F3c: an edge node is not ready if it may use the URL of no full node, but accepts heartbeats', async () => {
  await withEdge(async (cluster, [full, other, edge]) => {
    const agent = new Agent(1)
    await full.register(agent)
    for (const node of [full, other]) {
      await node.crash()
      node.settings = { url: 'http://127.0.0.1:8081' }
      await cluster.until(node.start())
    }
    await cluster.pass(20_000)
    const readiness = edge.registry.cluster.readiness()
    assert.match(readiness.ready ? '' : readiness.reason, /http\.public_url/)
    assert.deepEqual(edge.registry.cluster.readiness('sessions'), { ready: true })
    assert.equal(await edge.beat(agent), 'accepted')
  })
})

test('F3a: an edge node passes requests to a silent full node only if no other one is left', async () => {
  await withEdge(async (cluster, [full, other, edge]) => {
    const urls = (): readonly string[] => [...(edge.runtime?.fullNodeUrls() ?? [])].sort()
    assert.deepEqual(urls(), ['http://10.0.0.1', 'http://10.0.0.2'])
    await full.crash()
    await cluster.pass(16_000)
    assert.deepEqual(urls(), ['http://10.0.0.2'])
    await other.crash()
    await cluster.pass(16_000)
    assert.deepEqual(urls(), ['http://10.0.0.1', 'http://10.0.0.2'])
  })
})

test('S4, F3: a new full node does not take the entries of an edge node for the whole set', async () => {
  await withEdge(async (cluster, [full, other, edge]) => {
    const [attached, foreign] = [new Agent(1), new Agent(2)]
    for (const agent of [attached, foreign]) await full.register(agent)
    assert.equal(await edge.beat(attached), 'accepted')
    await other.crash()
    other.store = new MemoryStore()
    cluster.network.cut(full.id, other.id)
    await cluster.until(other.start())
    await cluster.pass(60_000)
    assert.equal(other.registry.cluster.readiness().ready, false)
    cluster.network.heal()
    await cluster.pass(60_000)
    assert.deepEqual(other.registry.cluster.readiness(), { ready: true })
    assert.deepEqual(held(other).toSorted(), held(full).toSorted())
    assert.deepEqual(held(edge), [attached.id])
  })
})

test('F3, B3: an edge node without room rejects heartbeats instead of denying that the entity exists', async () => {
  const work: Parameters<typeof withEdge>[0] = async (cluster, [full, , edge]) => {
    const agents = Array.from({ length: 9 }, (_, number) => new Agent(number))
    for (const agent of agents) await full.register(agent)
    for (const agent of agents.slice(5)) await cluster.until(edge.registry.entities.locate(agent.id))
    assert.equal(held(edge).length, 4)
    // Entities without heartbeats make room.
    await cluster.pass(1_000)
    const outcomes: string[] = []
    for (const agent of agents.slice(0, 5)) outcomes.push(await edge.beat(agent))
    assert.deepEqual(outcomes, [...Array.from({ length: 4 }, () => 'accepted'), 'storage_error'])
  }
  await withEdge(work, { entitiesMax: 4 })
})

test('F3: entities that move to an edge node at the same time are fetched with few requests', async () => {
  await withEdge(async (cluster, [full, , edge]) => {
    const agents = Array.from({ length: 100 }, (_, number) => new Agent(number))
    for (const agent of agents) await full.register(agent)
    let requests = 0
    const { mesh } = edge
    assert.ok(mesh)
    const request = mesh.request.bind(mesh)
    mesh.request = (...call) => {
      requests++
      return request(...call)
    }
    const outcomes = await cluster.until(Promise.all(agents.map((agent) => edge.send(agent))))
    assert.deepEqual(new Set(outcomes), new Set(['accepted']))
    assert.ok(requests < 10, `${requests} requests`)
  })
})

test('F3b: two edge nodes request nothing from each other', async () => {
  const cluster = new TestCluster(4)
  const full = cluster.node(0)
  const edges = [cluster.node(2), cluster.node(3)]
  for (const edge of edges) edge.settings = { mode: 'edge' }
  await cluster.start()
  try {
    for (const [number, edge] of edges.entries()) {
      const agent = new Agent(number)
      await full.register(agent)
      assert.equal(await edge.beat(agent), 'accepted')
    }
    await cluster.pass(10_000)
    let requests = 0
    for (const { mesh } of edges) {
      assert.ok(mesh)
      const request = mesh.request.bind(mesh)
      mesh.request = (peer, ...rest) => {
        if (edges.some(({ id }) => id === peer)) requests++
        return request(peer, ...rest)
      }
    }
    await cluster.pass(60_000)
    assert.equal(requests, 0)
  } finally {
    await cluster.stop()
  }
})

/** Connects a member to the edge node that answers a request for entries with `entriesFor` them, after 1.5 s. */
const startHostileMember = async (
  cluster: TestCluster,
  edge: TestNode,
  entriesFor: (ids: readonly EntityId[]) => readonly EntityState[],
): Promise<MemoryMesh> => {
  const signer = testMember(nativeSigner(new Uint8Array(32).fill(77)))
  const mesh = cluster.network.createMesh({
    nodeId: nodeIdOf(signer.publicKey),
    certificate: signer.certificate,
    join: [`/memory/${edge.id}`],
  })
  await mesh.start({
    admits: () => Promise.resolve(true),
    onMessage: () => Promise.resolve('accept'),
    onRequest: async (_protocol, body) => {
      const request = decodeSync(body)
      const ids = request.ok && request.value.type === 'refresh' ? request.value.items.map(({ id }) => id) : []
      await new Promise<void>((resolve) => cluster.clock.schedule(1_500, resolve))
      return encodeSync({ type: 'deltas', deltas: entriesFor(ids).map((entity) => deltaOf(entity)) })
    },
    onPeerConnected: () => undefined,
    onPeerDisconnected: () => undefined,
  })
  await cluster.pass(5_000)
  return mesh
}

test('F3: a member that sends entries slowly delays the heartbeats at an edge node by seconds only', async () => {
  await withEdge(async (cluster, [full, , edge]) => {
    const agents = Array.from({ length: 50 }, (_, number) => new Agent(number))
    for (const agent of agents) await full.register(agent)
    const entities = full.runtime?.inside.state.entities
    const mesh = await startHostileMember(cluster, edge, (ids) =>
      ids.slice(0, 1).flatMap((id) => entities?.get(id) ?? []),
    )
    const startMs = edge.nowMs()
    // One of three successive requests goes to this member first.
    for (const part of [agents.slice(0, 15), agents.slice(15, 30), agents.slice(30)]) {
      const outcomes = await cluster.until(Promise.all(part.map((agent) => edge.send(agent))))
      assert.deepEqual(new Set(outcomes), new Set(['accepted']))
    }
    assert.ok(edge.nowMs() - startMs < 10_000, `${edge.nowMs() - startMs} ms`)
    await cluster.until(mesh.stop())
  })
})

test('F3: an edge node ignores entries that it did not request', async () => {
  await withEdge(async (cluster, [full, , edge]) => {
    const agents = [new Agent(1), new Agent(2)]
    for (const agent of agents) await full.register(agent)
    const entities = full.runtime?.inside.state.entities
    const mesh = await startHostileMember(cluster, edge, () => [...(entities?.values() ?? [])])
    for (let i = 0; i < 3; i++) await cluster.until(edge.registry.entities.locate(new Agent(3 + i).id))
    assert.deepEqual(held(edge), [])
    await cluster.until(mesh.stop())
  })
})

test('F3: a developer that an edge node registers is known to the full nodes', async () => {
  await withEdge(async (cluster, [full, other, edge]) => {
    const developer = new Developer(1)
    const operation = developer.registration(edge.nowMs(), { name: 'Alice' })
    const context = { requestId: 'd', address: '127.0.0.1' }
    const registered = await cluster.until(edge.registry.developers.apply(developer.id, operation, context))
    assert.ok(registered.ok)
    await cluster.pass(1_000)
    assert.deepEqual([held(full), held(other)], [[developer.id], [developer.id]])
  })
})

test('G3b: a restarted full node that reaches only an edge node reports no entity as unknown', async () => {
  await withEdge(async (cluster, [full, other, edge]) => {
    await full.register(new Agent(1))
    // Until the members are on disk.
    await cluster.pass(2 * cluster.settings.flushIntervalMs)
    await full.crash()
    const missed = new Agent(2)
    await other.register(missed)
    cluster.network.partition([full.id, edge.id], [other.id])
    await cluster.until(full.start())
    for (const passedMs of [0, 6_000]) {
      await cluster.pass(passedMs)
      const found = await cluster.until(full.registry.entities.locate(missed.id))
      assert.equal(found.ok ? '' : found.code, 'node_not_ready', `after ${passedMs} ms`)
    }
  })
})
