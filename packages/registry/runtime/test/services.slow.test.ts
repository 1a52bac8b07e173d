/** Services with an owner, on real runtimes with a manual clock. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { deltaLayout, entryDelta, type JsonObject, makeRecord, type Operation, type Result } from '@rollcall/protocol'
import { MemoryStore } from '@rollcall/testkit'
import { Agent } from './support/agent.ts'
import { FAST, TestCluster, type TestNode, withCluster } from './support/cluster.ts'
import { Developer } from './support/developer.ts'
import { gossipOf } from './support/other-version.ts'
import { Service, secretKey } from './support/service.ts'

const CALLER = { requestId: 'r', address: '127.0.0.1' }
const [shop, rivals] = [new Developer(1), new Developer(2)]
const checkout = new Service(shop, 'checkout')
const [first, second] = [secretKey(1), secretKey(2)]

const codeOf = (result: Result<unknown>): string => (result.ok ? 'ok' : result.code)

const on = (cluster: TestCluster, node: TestNode) => {
  const { services, entities, developers, names } = node.registry
  const done = async (call: Promise<Result<unknown>>): Promise<string> => {
    const code = codeOf(await cluster.until(call))
    await cluster.pass(300)
    return code
  }
  return {
    apply: (operation: Operation) => done(services.apply(operation, CALLER)),
    remove: (operation: Operation) => done(services.remove(operation, CALLER)),
    register: (agent: Agent, fields: JsonObject) =>
      done(entities.register(agent.registration(node.nowMs(), fields), CALLER)),
    update: (agent: Agent, fields: JsonObject) =>
      done(entities.update(agent.id, agent.update(node.nowMs(), fields), CALLER)),
    handle: (owner: Developer, handle: string) =>
      done(developers.apply(owner.id, owner.registration(node.nowMs(), { handle }), CALLER)),
    bind: (owner: Developer, agent: Agent, name: string) =>
      done(names.apply(agent.id, owner.binding(node.nowMs(), agent.id, name), CALLER)),
  }
}

const instancesOn = (node: TestNode): string[] => node.registry.catalog.entities(checkout.id).map(({ id }) => id)
const idsOf = (...agents: readonly Agent[]): string[] => agents.map(({ id }) => id).sort()
const digests = ({ nodes }: TestCluster): number =>
  new Set(nodes.map((node) => node.registry.cluster.self().digest)).size

test('O1, O2: one secret starts several instances at any node, and creates nothing else', async () => {
  await withCluster(2, async (cluster) => {
    const [a, b] = [on(cluster, cluster.node(0)), on(cluster, cluster.node(1))]
    const now = (): number => cluster.node(0).nowMs()
    const [one, two, three] = [new Agent(1), new Agent(2), new Agent(3)]
    assert.equal(await a.register(one, checkout.proofOf(one, first)), 'service_not_found')
    assert.equal(await a.apply(checkout.creation(now(), first, { keys: [] })), 'validation_failed')
    assert.equal(await a.apply(checkout.creation(now(), first)), 'ok')
    assert.equal(await b.apply(checkout.creation(now(), second)), 'already_registered')
    assert.equal(await a.register(one, checkout.proofOf(one, first)), 'ok')
    assert.equal(await b.register(two, checkout.proofOf(two, first)), 'ok')
    for (const node of cluster.nodes) assert.deepEqual(instancesOn(node), idsOf(one, two))
    assert.equal((await cluster.node(1).view(one))?.record.developerId, shop.id)

    assert.equal(await a.register(three, checkout.proofOf(three, second)), 'secret_revoked')
    assert.equal(await a.register(three, checkout.proofOf(one, first)), 'signature_invalid')
    assert.equal(await a.register(three, new Service(shop, 'billing').proofOf(three, first)), 'service_not_found')
    assert.equal(await a.register(three, { ...checkout.proofOf(three, first), name: 'billing' }), 'validation_failed')
    assert.equal(
      await a.register(three, { ...checkout.proofOf(three, first), entity_name: 'pay' }),
      'validation_failed',
    )
    assert.equal(await a.update(one, { name: 'billing' }), 'validation_failed')
    assert.equal(await a.update(one, { labels: { env: 'prod' } }), 'ok')
    assert.deepEqual((await cluster.node(1).view(one))?.record.profile.labels, { env: 'prod' })
    const forged = { ...checkout.rotation(now(), [second]), signature: first.sign(new Uint8Array(1)) }
    assert.equal(await a.apply(forged), 'signature_invalid')
  })
})

test('O3: instances of a rotated key stay for the overlap, and no member brings them back', async () => {
  await withCluster(2, async (cluster) => {
    const node = cluster.node(0)
    const a = on(cluster, node)
    const [old, fresh, late] = [new Agent(1), new Agent(2), new Agent(3)]
    await a.apply(checkout.creation(node.nowMs(), first))
    await a.register(old, checkout.proofOf(old, first))
    const revoked: string[] = []
    const session = node.registry.heartbeats.openSession({
      kind: 'native',
      entities: [old.id],
      onRevoked: (_, reason) => revoked.push(reason),
      onMoved: () => undefined,
    })
    await node.beat(old, session)
    assert.equal(
      await a.apply(checkout.rotation(node.nowMs(), [second], [first, Math.floor(node.nowMs()) + 10_000])),
      'ok',
    )
    assert.equal(await a.register(fresh, checkout.proofOf(fresh, second)), 'ok')
    await cluster.pass(8_000)
    for (const one of cluster.nodes) assert.deepEqual(instancesOn(one), idsOf(old, fresh))
    await cluster.pass(3_000)
    for (const one of cluster.nodes) assert.deepEqual(instancesOn(one), idsOf(fresh))
    assert.deepEqual(revoked, ['revoked'])
    assert.equal(await a.register(old, checkout.proofOf(old, first)), 'secret_revoked')

    const operations = [late.registration(node.nowMs(), checkout.proofOf(late, first))]
    const record = makeRecord({ id: late.id, publicKey: late.signer.publicKey, operations })
    assert.ok(record.ok)
    gossipOf(node).send(deltaLayout(entryDelta(record.value)))
    await cluster.pass(100)
    assert.equal(cluster.node(1).metrics.counted('dropped_total', { queue: 'deltas', reason: 'revoked' }), 1)

    assert.equal(await a.remove(checkout.removal(node.nowMs())), 'ok')
    await cluster.pass(500)
    for (const one of cluster.nodes)
      assert.deepEqual([instancesOn(one), one.registry.catalog.get(checkout.id)], [[], undefined])
    assert.equal(await a.apply(checkout.creation(node.nowMs(), first)), 'ok')
    assert.equal(digests(cluster), 1)
  })
})

test('O3: an edge node ends the session of an instance whose key was rotated', async () => {
  const cluster = new TestCluster(2)
  const [full, edge] = [cluster.node(0), cluster.node(1)]
  full.settings = { url: 'http://10.0.0.1' }
  full.join = []
  edge.settings = { mode: 'edge' }
  await cluster.start()
  const [a, agent] = [on(cluster, full), new Agent(1)]
  await a.apply(checkout.creation(full.nowMs(), first))
  await a.register(agent, checkout.proofOf(agent, first))
  await a.apply(checkout.rotation(full.nowMs(), [second], [first, Math.floor(full.nowMs()) + 5_000]))
  assert.equal(await edge.beat(agent), 'accepted')
  await cluster.pass(2_000)
  assert.equal(await full.status(agent), 'active')
  await cluster.pass(5_000)
  assert.equal(await edge.beat(agent), 'not_found')
  await cluster.stop()
})

test('O3: a node that has missed a rotation asks the others before it refuses the new secret', async () => {
  await withCluster(2, async (cluster) => {
    const [node, other, agent] = [cluster.node(0), cluster.node(1), new Agent(1)]
    await on(cluster, node).apply(checkout.creation(node.nowMs(), first))
    assert.ok(node.mesh !== undefined)
    node.mesh.publish = () => undefined
    await cluster.until(node.registry.services.apply(checkout.rotation(node.nowMs(), [second]), CALLER))
    assert.equal(await on(cluster, other).register(agent, checkout.proofOf(agent, second)), 'ok')
  })
})

test('O10: a creation that names the removal before it ends the earlier instances at a node that missed that removal', async () => {
  await withCluster(2, async (cluster) => {
    const [node, other, agent] = [cluster.node(0), cluster.node(1), new Agent(1)]
    await on(cluster, node).apply(checkout.creation(node.nowMs(), first))
    await on(cluster, node).register(agent, checkout.proofOf(agent, first))
    assert.deepEqual(instancesOn(other), idsOf(agent))
    const [{ publish }, removedMs] = [node.mesh, Math.floor(node.nowMs())]
    node.mesh.publish = () => undefined
    await on(cluster, node).remove(checkout.removal(removedMs))
    node.mesh.publish = publish
    await on(cluster, node).apply(checkout.creation(node.nowMs(), first, { removed_at: removedMs }))
    await cluster.pass(5_000)
    assert.deepEqual([instancesOn(node), instancesOn(other)], [[], []])
  })
})

test('B3: a developer has a limited number of services', async () => {
  await withCluster(
    1,
    async (cluster) => {
      const node = cluster.node(0)
      const create = (name: string) => on(cluster, node).apply(new Service(shop, name).creation(node.nowMs(), first))
      assert.deepEqual([await create('checkout'), await create('billing')], ['ok', 'quota_exceeded'])
      await on(cluster, node).remove(checkout.removal(node.nowMs()))
      assert.equal(await create('billing'), 'ok')
    },
    { entitiesPerDeveloperMax: 1 },
  )
})

test('O4: an inactive instance disappears from all nodes once, leaves no tombstone, and may register again', async () => {
  await withCluster(
    3,
    async (cluster) => {
      const [node, other, absent] = [cluster.node(0), cluster.node(1), cluster.node(2)]
      const a = on(cluster, node)
      const [crashed, stopped, running] = [new Agent(1), new Agent(2), new Agent(3)]
      // A lease has 14 s here, and the threshold 10 s.
      assert.equal(await a.apply(checkout.creation(node.nowMs(), first, { expire_seconds: 17 })), 'validation_failed')
      assert.equal(await a.apply(checkout.creation(node.nowMs(), first, { expire_seconds: 20 })), 'ok')
      for (const agent of [crashed, stopped, running]) await a.register(agent, checkout.proofOf(agent, first))
      const session = node.session(running)
      const pass = async (seconds: number, ...beating: readonly Agent[]): Promise<void> => {
        for (let i = 0; i < seconds; i++) {
          for (const agent of beating) await node.beat(agent, session)
          await cluster.pass(1_000)
        }
      }
      await pass(3, crashed, stopped, running)
      await absent.stop()
      const events: string[] = []
      other.registry.events.subscribe({
        listener: ({ type, reason }) => void (/registered/.test(type) && events.push(`${type} ${reason}`)),
      })
      const goodbye = stopped.beat(node.id, node.nowMs(), 'inactive', 'stopped')
      await cluster.until(node.registry.heartbeats.receive(stopped.id, goodbye, { ...CALLER, session }))
      await pass(18, running)
      assert.deepEqual(instancesOn(other), idsOf(crashed, stopped, running))
      await pass(5, running)
      assert.deepEqual(instancesOn(other), idsOf(crashed, running))
      await pass(10, running)
      await cluster.until(absent.start())
      await pass(14, running)
      for (const one of cluster.nodes)
        assert.deepEqual([instancesOn(one), one.state.counts.tombstones], [idsOf(running), 0])
      assert.deepEqual(events, ['deregistered expired', 'deregistered expired'])
      assert.equal(digests(cluster), 1)
      assert.equal(await node.beat(crashed), 'not_found')
      assert.equal(await a.register(crashed, checkout.proofOf(crashed, first)), 'ok')
    },
    FAST,
  )
})

test('O1: a restarted node and an empty one have the service and all its instances when they are ready', async () => {
  await withCluster(2, async (cluster) => {
    const [node, other] = [cluster.node(0), cluster.node(1)]
    const a = on(cluster, node)
    const agents = Array.from({ length: 40 }, (_, i) => new Agent(i))
    await a.apply(checkout.creation(node.nowMs(), first))
    for (const agent of agents) await a.register(agent, checkout.proofOf(agent, first))
    for (const agent of agents) await node.beat(agent)
    await cluster.pass(1_000)
    for (const isWiped of [false, true]) {
      await other.stop()
      if (isWiped) other.store = new MemoryStore()
      await cluster.until(other.start())
      for (let i = 0; i < 2_000 && !other.isReady; i++) await cluster.pass(5)
      const active = other.registry.catalog.entities(checkout.id).filter(({ status }) => status === 'active')
      assert.deepEqual([other.isReady, active.length, digests(cluster)], [true, agents.length, 1])
    }
  })
})

test('O5, O6: the earliest claim holds the bare name, and the entities of a developer yield to its service', async () => {
  await withCluster(2, async (cluster) => {
    const node = cluster.node(0)
    const a = on(cluster, node)
    const [own, stranger] = [new Agent(1), new Agent(2)]
    const theirs = new Service(rivals, 'checkout')
    const holders = (handle?: string) =>
      cluster.nodes.map(
        (one) =>
          one.registry.catalog.resolve(handle ? { handle, name: 'Checkout' } : 'Checkout').services[0]?.declared?.id,
      )
    await a.handle(shop, 'shop')
    await a.register(own, { name: 'Checkout', ...shop.proofOf(own) })
    assert.equal(await a.bind(shop, own, 'checkout'), 'ok')
    await a.register(stranger, { name: 'checkout' })
    await a.apply(theirs.creation(node.nowMs(), second))
    assert.deepEqual(holders(), [undefined, undefined])
    assert.equal(node.registry.catalog.get(theirs.id)?.declared.rival?.id, own.id)

    await a.apply(checkout.creation(node.nowMs(), first))
    assert.deepEqual([...holders(), ...holders('shop')], Array(4).fill(checkout.id))
    assert.equal(node.registry.catalog.resolve({ handle: 'shop', name: 'checkout' }).bound, undefined)
    assert.equal(await a.bind(shop, own, 'checkout'), 'conflict_duplicate_name')
    const view = node.registry.catalog.get(checkout.id)?.declared
    assert.deepEqual([view?.holdsName, view?.rival?.id, view?.fqan], [true, stranger.id, 'rollcall/shop/checkout'])

    await node.deregister(own)
    await cluster.pass(300)
    assert.deepEqual([...holders(), ...holders('shop')], [undefined, undefined, checkout.id, checkout.id])
    await node.deregister(stranger)
    await cluster.pass(300)
    assert.deepEqual(holders(), [theirs.id, theirs.id])
  })
})
