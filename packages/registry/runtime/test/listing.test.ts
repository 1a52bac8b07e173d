import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type EntityId, parseEntityId } from '@rollcall/protocol'
import { SeededRandom } from '@rollcall/testkit'
import { Ordered } from '../src/search/ordered.ts'
import { Agent } from './support/agent.ts'
import { TestCluster } from './support/cluster.ts'

test('listing all entities reads only the requested page', async () => {
  const cluster = new TestCluster(1)
  await cluster.start()
  try {
    const node = cluster.node(0)
    for (let seed = 0; seed < 20; seed++) await node.register(new Agent(seed))
    const all = node.registry.entities.list({ limit: 100, offset: 0 }).entities.map(({ id }) => id)
    assert.deepEqual([all.length, all], [20, [...all].sort()])
    const held = node.runtime?.inside.state.entities ?? assert.fail('the node is not running')
    const read = new Set<EntityId>()
    const get = held.get.bind(held)
    held.get = (id) => get(read.add(id) && id)
    held.values = () => assert.fail('all entities were read')
    const { entities, total } = node.registry.entities.list({ limit: 2, offset: 5 })
    assert.deepEqual([entities.map(({ id }) => id), total, [...read]], [all.slice(5, 7), 20, all.slice(5, 7)])
  } finally {
    await cluster.stop()
  }
})

test('a list can be limited to ids with a common start', async () => {
  const cluster = new TestCluster(1)
  await cluster.start()
  try {
    const node = cluster.node(0)
    for (let seed = 0; seed < 20; seed++) await node.register(new Agent(seed))
    const found = (idPrefix: string, filter: { readonly type?: 'agent' | 'service' } = {}): readonly string[] => {
      const { entities, total } = node.registry.entities.list({ ...filter, idPrefix, limit: 100, offset: 0 })
      assert.equal(total, entities.length)
      return entities.map(({ id }) => id)
    }
    const all = found('')
    assert.equal(all.length, 20)
    for (const id of all) {
      assert.deepEqual(found(id), [id])
      const prefix = id.slice(0, 5)
      const same = all.filter((other) => other.startsWith(prefix))
      assert.deepEqual([found(prefix), found(prefix, { type: 'agent' })], [same, same])
      assert.deepEqual(found(prefix, { type: 'service' }), [])
    }
    assert.deepEqual(found('zns:svc:'), [])
  } finally {
    await cluster.stop()
  }
})

test('a list can continue after an id, also if that entity is gone', async () => {
  const cluster = new TestCluster(1)
  await cluster.start()
  try {
    const node = cluster.node(0)
    const agents = Array.from({ length: 20 }, (_, seed) => new Agent(seed))
    for (const agent of agents) await node.register(agent)
    const pageAfter = (after: EntityId | undefined): readonly [ids: readonly string[], total: number] => {
      const { entities, total } = node.registry.entities.list({ after, limit: 5, offset: 0 })
      return [entities.map(({ id }) => id), total]
    }
    const ids = agents.map(({ id }) => id).sort()
    assert.deepEqual(pageAfter(undefined), [ids.slice(0, 5), 20])
    assert.deepEqual(pageAfter(ids[4]), [ids.slice(5, 10), 15])
    await node.deregister(agents.find(({ id }) => id === ids[4]) ?? assert.fail())
    assert.deepEqual(pageAfter(ids[4]), [ids.slice(5, 10), 15])
    assert.deepEqual(pageAfter(ids[19]), [[], 0])
    for (const agent of agents) if (agent.id !== ids[4]) await node.deregister(agent)
    const gone = (after: EntityId | undefined): readonly string[] =>
      node.registry.entities.tombstones({ after, limit: 15 }).map(({ id }) => id)
    assert.deepEqual([gone(undefined), gone(ids[14]), gone(ids[19])], [ids.slice(0, 15), ids.slice(15), []])
  } finally {
    await cluster.stop()
  }
})

test('a page is full also while the removal of its entities is written to disk', async () => {
  const cluster = new TestCluster(1)
  await cluster.start()
  try {
    const node = cluster.node(0)
    const agents = [1, 2, 3].map((seed) => new Agent(seed)).sort((a, b) => (a.id < b.id ? -1 : 1))
    for (const agent of agents) await node.register(agent)
    const [first, second] = agents
    assert.ok(first !== undefined && second !== undefined)
    node.failWrites(true)
    const context = { requestId: 'd', address: '127.0.0.1' }
    const removal = node.registry.entities.deregister(first.id, first.deregistration(node.nowMs()), context)
    await cluster.pass(10)
    assert.equal(await node.view(first), undefined)
    const { entities } = node.registry.entities.list({ limit: 1, offset: 0 })
    assert.deepEqual(
      entities.map(({ id }) => id),
      [second.id],
    )
    node.failWrites(false)
    await cluster.until(removal)
  } finally {
    await cluster.stop()
  }
})

test('lists by category and type follow updates and deregistrations', async () => {
  const cluster = new TestCluster(1)
  await cluster.start()
  try {
    const node = cluster.node(0)
    const agents = [1, 2, 3].map((seed) => new Agent(seed))
    for (const agent of agents) await node.register(agent)
    const [first, second] = agents
    assert.ok(first !== undefined && second !== undefined)
    const totalOf = (filter: { readonly category?: string; readonly type?: 'agent' | 'service' }): number =>
      node.registry.entities.list({ ...filter, limit: 1, offset: 0 }).total
    await node.update(first, { category: 'Trains' })
    assert.deepEqual([totalOf({ category: 'trains' }), totalOf({}), totalOf({ type: 'service' })], [1, 3, 0])
    await node.update(first, { category: 'weather' })
    await node.deregister(second)
    assert.deepEqual([totalOf({ category: 'trains' }), totalOf({}), totalOf({ type: 'agent' })], [0, 2, 2])
  } finally {
    await cluster.stop()
  }
})

test('ordered ids equal a sorted set of any size', () => {
  const random = new SeededRandom(1)
  const ids = new Ordered<EntityId>()
  const expected = new Set<EntityId>()
  for (let step = 0; step < 6_000; step++) {
    const hex = random.below(4_000).toString(16).padStart(32, '0')
    const id = parseEntityId(random.below(4) === 0 ? `zns:svc:${hex}` : `zns:${hex}`) ?? assert.fail(hex)
    if (expected.delete(id)) ids.delete(id)
    else {
      ids.add(id)
      expected.add(id)
    }
  }
  const sorted = [...expected].sort()
  assert.equal(ids.size, sorted.length)
  assert.deepEqual(ids.slice(0, sorted.length), sorted)
  assert.deepEqual(ids.slice(700, 705), sorted.slice(700, 705))
  assert.equal(ids.countBefore('zns:svc:'), sorted.filter((id) => !id.startsWith('zns:svc:')).length)
  for (const id of sorted) ids.delete(id)
  assert.deepEqual([ids.size, ids.slice(0, 10)], [0, []])
})
