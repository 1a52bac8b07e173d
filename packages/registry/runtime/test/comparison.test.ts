import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Agent } from './support/agent.ts'
import { TestCluster } from './support/cluster.ts'

/** Nodes that repair differences only after an hour. */
const startApart = async (size: number): Promise<TestCluster> => {
  const hour = 3_600_000
  const cluster = new TestCluster(size, { syncIntervalMs: hour, statusIntervalMs: hour })
  await cluster.start()
  return cluster
}

test('a comparison lists missing, outdated and deregistered entities and different statuses, with the state on each node', async () => {
  const cluster = await startApart(3)
  const [a, b, c] = [cluster.node(0), cluster.node(1), cluster.node(2)]
  const agents = Array.from({ length: 200 }, (_, i) => new Agent(i))
  for (const agent of agents) await a.register(agent)
  await cluster.pass(5_000)
  assert.deepEqual((await cluster.until(a.registry.cluster.compare())).differences, [])

  cluster.network.blockTopics(true)
  const [old, updated, removed, alive] = agents as [Agent, Agent, Agent, Agent]
  const added = new Agent(900)
  await a.register(added)
  await b.update(updated, { summary: 'changed' })
  await a.deregister(removed)
  await a.beat(alive)
  await cluster.pass(5_000)
  const compared = await cluster.until(a.registry.cluster.compare())
  assert.deepEqual(new Set(compared.nodes), new Set([a.id, b.id, c.id]))
  assert.equal(compared.complete, true)
  assert.equal(compared.differences.length, 4)
  const statuses = new Map(
    compared.differences.map(({ id, replicas }) => [
      id,
      [a, b, c].map((node) => replicas.find((replica) => replica.node === node.id)?.status),
    ]),
  )
  assert.deepEqual(statuses.get(added.id), ['inactive', 'missing', 'missing'])
  assert.deepEqual(statuses.get(updated.id), ['inactive', 'inactive', 'inactive'])
  assert.deepEqual(statuses.get(removed.id), ['deregistered', 'inactive', 'inactive'])
  assert.deepEqual(statuses.get(alive.id), ['active', 'inactive', 'inactive'])
  assert.equal(statuses.has(old.id), false)
  const times = compared.differences.find(({ id }) => id === updated.id)?.replicas
  assert.ok((times?.find(({ node }) => node === b.id)?.changedAtMs ?? 0) > (times?.[0]?.changedAtMs ?? 0))
  await cluster.stop()
})

test('a comparison omits changes in transit and nodes that do not answer, and is bounded', async () => {
  const cluster = await startApart(3)
  const [a, b, c] = [cluster.node(0), cluster.node(1), cluster.node(2)]
  await a.register(new Agent(1))
  assert.deepEqual((await cluster.until(a.registry.cluster.compare())).differences, [])

  cluster.network.blockTopics(true)
  for (let i = 100; i < 200; i++) await a.register(new Agent(i))
  await c.crash()
  await cluster.pass(5_000)
  const compared = await cluster.until(a.registry.cluster.compare())
  assert.deepEqual(compared.nodes, [a.id, b.id])
  assert.deepEqual([compared.complete, compared.differences.length], [false, 50])
  await cluster.stop()
})
