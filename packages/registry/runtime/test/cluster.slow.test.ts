import assert from 'node:assert/strict'
import { test } from 'node:test'
import { auditKey } from '@rollcall/core'
import { Agent } from './support/agent.ts'
import { TestCluster, withCluster } from './support/cluster.ts'

test('L1, L3, T1: all nodes agree on each state in the life of an entity', async () => {
  await withCluster(3, async (cluster) => {
    const [a, b, c] = [cluster.node(0), cluster.node(1), cluster.node(2)]
    const agent = new Agent(1)
    const statuses = async (): Promise<unknown[]> => Promise.all(cluster.nodes.map((node) => node.status(agent)))

    await a.register(agent)
    await cluster.pass(1_000)
    assert.deepEqual(await statuses(), ['inactive', 'inactive', 'inactive'])

    assert.equal(await b.beat(agent), 'accepted')
    await cluster.pass(1_000)
    assert.deepEqual(await statuses(), ['active', 'active', 'active'])
    for (const node of cluster.nodes) assert.deepEqual(await node.found('weather'), [agent.id])

    await cluster.pass(301_000)
    assert.deepEqual(await statuses(), ['inactive', 'inactive', 'inactive'])
    for (const node of cluster.nodes) {
      assert.deepEqual(await node.found('weather'), [])
      assert.deepEqual(await node.found('weather', 'any'), [agent.id])
    }

    assert.equal(await c.beat(agent), 'accepted')
    await cluster.pass(1_000)
    assert.deepEqual(await statuses(), ['active', 'active', 'active'])

    await a.deregister(agent)
    await cluster.pass(1_000)
    assert.deepEqual(await statuses(), [undefined, undefined, undefined])
    for (const node of cluster.nodes) assert.deepEqual(await node.found('weather', 'any'), [])
    await cluster.pass(6_000)
    for (const node of cluster.nodes) assert.deepEqual(node.cluster().reasons, [])
  })
})

test('the log can name every node, including the one that writes it', async () => {
  await withCluster(2, async (cluster) => {
    await cluster.pass(6_000)
    const { id } = cluster.node(0)
    assert.deepEqual(
      cluster.nodes.map(({ runtime }) => runtime?.nameOf(id)),
      ['node-0', 'node-0'],
    )
  })
})

test('peers accept the status of a node whose name is longer than a status allows', async () => {
  await withCluster(2, async (cluster) => {
    const [named, peer] = [cluster.node(0), cluster.node(1)]
    await named.stop()
    named.settings = { name: `n${'🙂'.repeat(100)}` }
    await named.start()
    await cluster.pass(30_000)
    assert.equal(peer.runtime?.nameOf(named.id), `n${'🙂'.repeat(49)}\uFFFD`)
    assert.deepEqual(peer.cluster().reasons, [])
  })
})

test('Divergence between nodes, S1: without gossip, nodes converge within one sync interval', async () => {
  await withCluster(3, async (cluster) => {
    cluster.network.blockTopics(true)
    const agents = Array.from({ length: 50 }, (_, i) => new Agent(i))
    for (const agent of agents) await cluster.node(agent.id.charCodeAt(10) % 3).register(agent)
    await cluster.pass(30_000)
    for (const node of cluster.nodes) assert.equal(node.registry.entities.list({ limit: 100, offset: 0 }).total, 50)
    assert.equal(new Set(cluster.nodes.map((node) => node.registry.cluster.self().digest)).size, 1)
  })
})

test('S5: a crash loses no acknowledged registration, and an entity that reconnects in time stays active', async () => {
  await withCluster(2, async (cluster) => {
    const [a, b] = [cluster.node(0), cluster.node(1)]
    const agent = new Agent(1)
    await a.register(agent)
    assert.equal(await a.beat(agent), 'accepted')
    // Heartbeats are on disk after half a minute.
    await cluster.pass(31_000)
    await a.crash()
    await cluster.pass(20_000)
    await cluster.until(a.start())
    assert.equal(await a.status(agent), 'active')
    await cluster.pass(15_000)
    assert.equal(await a.beat(agent), 'accepted')
    await cluster.pass(200_000)
    assert.deepEqual([await a.status(agent), await b.status(agent)], ['active', 'active'])
  })
})

test('L4: after a node dies, its entity becomes inactive when the lease ends, and active by its next heartbeat elsewhere', async () => {
  await withCluster(3, async (cluster) => {
    const [a, b, c] = [cluster.node(0), cluster.node(1), cluster.node(2)]
    const agent = new Agent(1)
    await a.register(agent)
    await a.beat(agent)
    await cluster.pass(1_000)
    await a.crash()
    await cluster.pass(410_000)
    assert.deepEqual([await b.status(agent), await c.status(agent)], ['active', 'active'])
    await cluster.pass(20_000)
    assert.deepEqual([await b.status(agent), await c.status(agent)], ['inactive', 'inactive'])
    assert.equal(await b.beat(agent), 'accepted')
    await cluster.pass(1_000)
    assert.deepEqual([await b.status(agent), await c.status(agent)], ['active', 'active'])
    assert.deepEqual(await c.found('weather'), [agent.id])
  })
})

test('a restarted node accepts heartbeats and writes before its index is complete, but no searches', async () => {
  await withCluster(1, async (cluster) => {
    const node = cluster.node(0)
    const [known, added] = [new Agent(1), new Agent(2)]
    await node.register(known)
    await node.crash()
    await cluster.until(node.start({ buildsIndex: false }))
    const search = { text: 'weather', status: 'any', limit: 10, offset: 0 } as const
    const answer = await node.registry.search.query(search)
    assert.equal(answer.ok ? 'ok' : answer.code, 'node_not_ready')
    assert.equal(node.registry.cluster.readiness().ready, false)
    assert.equal(node.registry.cluster.readiness('sessions').ready, true)
    assert.equal(await node.beat(known), 'accepted')
    await node.register(added)
    await cluster.until(node.runtime?.buildIndex() ?? assert.fail())
    assert.equal(node.registry.cluster.readiness().ready, true)
    assert.deepEqual((await node.found('weather', 'any')).sort(), [known.id, added.id].sort())
  })
})

test('L5a: a restarted node asks for missed beats before it ends a lease', async () => {
  await withCluster(2, async (cluster) => {
    const [a, b] = [cluster.node(0), cluster.node(1)]
    const agent = new Agent(1)
    await b.register(agent)
    await b.beat(agent)
    await cluster.pass(60_000)
    await a.crash()
    for (let beats = 0; beats < 11; beats++) {
      await cluster.pass(30_000)
      assert.equal(await b.beat(agent), 'accepted')
    }
    await cluster.pass(27_000)
    // The lease that this node knows ends after 420 seconds, while it is still alone.
    cluster.network.partition([a.id])
    await cluster.until(a.start())
    await cluster.pass(10_000)
    cluster.network.heal()
    await cluster.pass(60_000)
    assert.equal(await a.status(agent), 'active')
    assert.deepEqual(
      (await cluster.until(a.registry.history.find({ kinds: new Set(['inactive']), limit: 10 }))).transitions,
      [],
    )
  })
})

test('L5a: with short intervals, too, a restarted node has ten seconds to reach its peers', async () => {
  await withCluster(
    2,
    async (cluster) => {
      const [a, b] = [cluster.node(0), cluster.node(1)]
      const agent = new Agent(1)
      await b.register(agent)
      for (let beats = 0; beats < 16; beats++) {
        if (beats === 10) await a.crash()
        assert.equal(await b.beat(agent), 'accepted')
        await cluster.pass(2_000)
      }
      // The lease that this node knows ends within the next 7 seconds.
      cluster.network.partition([a.id])
      await cluster.until(a.start())
      await cluster.pass(8_000)
      assert.equal(await a.status(agent), 'active')
      cluster.network.heal()
      await b.beat(agent)
      await cluster.pass(5_000)
      assert.equal(await a.status(agent), 'active')
      assert.deepEqual(
        (await cluster.until(a.registry.history.find({ kinds: new Set(['inactive']), limit: 10 }))).transitions,
        [],
      )
    },
    { intervalMs: 2_000, thresholdMs: 15_000, flushIntervalMs: 1_000 },
  )
})

test('S4: a new node receives all entries within seconds and rejects writes before that', async () => {
  const cluster = new TestCluster(3)
  cluster.node(0).settings = { joins: false }
  const [a, b, late] = [cluster.node(0), cluster.node(1), cluster.node(2)]
  await cluster.until(a.start())
  await cluster.until(b.start())
  await cluster.pass(5_000)
  const agents = Array.from({ length: 30 }, (_, i) => new Agent(i))
  for (const agent of agents) await a.register(agent)
  await cluster.pass(60_000)
  cluster.network.partition([late.id])
  await cluster.until(late.start())
  assert.equal(late.registry.cluster.readiness().ready, false)
  await assert.rejects(late.register(new Agent(99)), /not yet synced/)
  cluster.network.heal()
  await cluster.pass(5_000)
  assert.equal(late.registry.cluster.readiness().ready, true)
  assert.equal(late.registry.entities.list({ limit: 100, offset: 0 }).total, 30)
  await cluster.stop()
})

test('T2, T3: a deregistered entity is reported with details for the retention time, then as unknown; its tombstone remains', async () => {
  await withCluster(
    3,
    async (cluster) => {
      const a = cluster.node(0)
      const agent = new Agent(1)
      await a.register(agent)
      await cluster.pass(1_000)
      await a.deregister(agent)
      const codes = async (): Promise<unknown[]> =>
        Promise.all(
          cluster.nodes.map(async (node) => {
            const view = await node.registry.entities.get(agent.id, 'local')
            return view.ok || [view.code, Object.keys(view.details ?? {})]
          }),
        )
      const details = ['deregistered_at', 'purge_after']
      await cluster.pass(3_590_000)
      assert.deepEqual(await codes(), Array(3).fill(['entity_deregistered', details]))
      const { digest } = a.registry.cluster.self()
      await cluster.pass(20_000)
      assert.deepEqual(await codes(), Array(3).fill(['entity_not_found', []]))
      for (const node of cluster.nodes) {
        assert.equal(node.registry.cluster.self().counts.tombstones, 1)
        assert.equal(node.registry.cluster.self().digest, digest)
      }
      await a.register(agent)
      await cluster.pass(1_000)
      for (const node of cluster.nodes) assert.equal(await node.status(agent), 'inactive')
    },
    { retentionMs: 3_600_000 },
  )
})

test('G4a: lost messages are requested from their origin without waiting for a sync', async () => {
  await withCluster(2, async (cluster) => {
    const [a, b] = [cluster.node(0), cluster.node(1)]
    const agents = Array.from({ length: 4 }, (_, i) => new Agent(i))
    await a.register(agents[0] ?? new Agent(0))
    await cluster.pass(1_000)
    cluster.network.blockTopics(true)
    await a.register(agents[1] ?? new Agent(1))
    await a.register(agents[2] ?? new Agent(2))
    await cluster.pass(100)
    cluster.network.blockTopics(false)
    await a.register(agents[3] ?? new Agent(3))
    await cluster.pass(600)
    assert.equal(b.registry.entities.list({ limit: 10, offset: 0 }).total, 4)
  })
})

test('G1a: a record that is longer than other messages is gossiped at once', async () => {
  await withCluster(2, async (cluster) => {
    const [a, b] = [cluster.node(0), cluster.node(1)]
    const agent = new Agent(1)
    await a.register(agent)
    const padding = 'x'.repeat(7_500)
    const texts = ['category', 'summary', 'version', 'entity_pricing', 'capability_summary', 'entity_name', 'name']
    for (const field of texts) await a.update(agent, { [field]: 'new', padding })
    const urls = ['entity_url', 'service_endpoint', 'openapi_url']
    for (const field of urls) await a.update(agent, { [field]: 'http://127.0.0.1:8', padding })
    await cluster.pass(200)
    const { bytes, profile } = (await b.view(agent))?.record ?? assert.fail()
    assert.equal(profile.openapiUrl, 'http://127.0.0.1:8')
    assert.ok(bytes.length > cluster.settings.gossipBytesMax)
  })
})

test('Audit that only says yes, A1: an intact chain with witnesses is ok; a changed link and a missing last link are reported', async () => {
  await withCluster(2, async (cluster) => {
    const [a, b] = [cluster.node(0), cluster.node(1)]
    // The first link is about the other member.
    assert.equal((await cluster.until(a.registry.audit.verify())).length, 1)
    for (let i = 1; i < 5; i++) await a.register(new Agent(i))
    await cluster.pass(6_000)
    const whole = await cluster.until(a.registry.audit.verify())
    assert.deepEqual(whole, { result: 'ok', length: 5, oldest: 1, witnesses: [b.id] })

    const third = await a.registry.audit.links({ after: 2, limit: 1 })
    assert.equal(third[0]?.number, 3)
    const [key, value] = [auditKey(5), await a.store.get('audit', auditKey(5))]
    assert.ok(value)
    await a.store.write([{ kind: 'del', table: 'audit', key }], { durable: true })
    const cut = await cluster.until(a.registry.audit.verify())
    assert.deepEqual([cut.result, cut.firstBrokenId], ['broken', 5])

    await a.store.write([{ kind: 'put', table: 'audit', key, value }], { durable: true })
    const changed = await a.store.get('audit', auditKey(2))
    assert.ok(changed)
    const bytes = Uint8Array.from(changed)
    bytes[60] = (bytes[60] ?? 0) ^ 1
    await a.store.write([{ kind: 'put', table: 'audit', key: auditKey(2), value: bytes }], { durable: true })
    const broken = await cluster.until(a.registry.audit.verify())
    assert.deepEqual([broken.result, broken.firstBrokenId], ['broken', 2])
  })
})

test('a node whose store fails answers no reads, because it does not notice that agents stop', async () => {
  await withCluster(2, async (cluster) => {
    const [node, other] = [cluster.node(0), cluster.node(1)]
    const agent = new Agent(1)
    await other.register(agent)
    assert.equal(await other.beat(agent), 'accepted')
    await cluster.pass(2_000)
    node.failWrites(true)
    await cluster.pass(600_000)
    assert.equal(await other.status(agent), 'inactive')
    const found = await node.registry.search.query({ text: '', status: 'active', limit: 10, offset: 0 })
    assert.equal(found.ok ? '' : found.code, 'node_not_ready')
    assert.match(JSON.stringify(node.registry.cluster.readiness('reads')), /store write failed/)
    node.failWrites(false)
  })
})

test('a draining node still answers reads, and is not ready in its own list of nodes', async () => {
  await withCluster(2, async (cluster) => {
    const node = cluster.node(0)
    const isReady = () => node.cluster().nodes.find(({ id }) => id === node.id)?.ready
    assert.equal(isReady(), true)
    node.runtime?.drain()
    assert.equal(isReady(), false)
    assert.deepEqual(node.registry.cluster.readiness('reads'), { ready: true })
    await assert.rejects(node.register(new Agent(1)), /draining/)
  })
})

test('S3: a node that meets many peers at once shares its status with them in few broadcasts', async () => {
  const cluster = new TestCluster(12)
  let statuses = 0
  for (const node of cluster.nodes) {
    await cluster.until(node.start())
    const { mesh } = node
    assert.ok(mesh)
    const publish = mesh.publish.bind(mesh)
    mesh.publish = (topic, message) => {
      if (topic === 'rollcall/status/1') statuses++
      publish(topic, message)
    }
  }
  await cluster.pass(2_000)
  for (const node of cluster.nodes) assert.equal(node.cluster().nodes.length, 12)
  // One status for each connection would be 132 broadcasts.
  assert.ok(statuses < 60, `${statuses} statuses`)
  for (const node of cluster.nodes) await node.crash()
})

test('S4: a restarted node does not call an entity unknown before it is connected', async () => {
  const cluster = new TestCluster(2)
  await cluster.start()
  try {
    const [restarted, other] = [cluster.node(0), cluster.node(1)]
    await restarted.register(new Agent(1))
    await cluster.pass(60_000)
    await restarted.crash()
    const agent = new Agent(2)
    await other.register(agent)
    cluster.network.partition([restarted.id])
    await cluster.until(restarted.start())
    assert.equal(await restarted.beat(agent), 'storage_error')
    await cluster.pass(30_000)
    // All others may be gone for good.
    assert.equal(await restarted.beat(agent), 'not_found')
  } finally {
    await cluster.stop()
  }
})
