import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { RegistryEvent } from '@rollcall/core'
import { type JsonObject, signDecision } from '@rollcall/protocol'
import { testClusterSigner } from '@rollcall/testkit'
import { Agent } from './support/agent.ts'
import { TestCluster, type TestNode } from './support/cluster.ts'

const totalOf = async (node: TestNode, text: string): Promise<number> => {
  const found = await node.registry.search.query({ text, status: 'any', limit: 10, offset: 0 })
  assert.ok(found.ok)
  return found.value.totalFound
}

test('F1, F4: search finds entities by their current profile only, and no deregistered ones', async () => {
  const cluster = new TestCluster(1)
  await cluster.start()
  try {
    const node = cluster.node(0)
    const agent = new Agent(1)
    const operation = agent.registration(node.nowMs(), {
      capability_summary: { skills: ['translate', { of: 'poems' }] },
    })
    const context = { requestId: 'r', address: '127.0.0.1' }
    assert.ok((await cluster.until(node.registry.entities.register(operation, context))).ok)
    for (const word of ['weather', 'translate', 'poems', 'agent 1']) assert.equal(await totalOf(node, word), 1, word)
    const active = await node.registry.search.query({ text: 'poems', status: 'active', limit: 10, offset: 0 })
    assert.ok(active.ok)
    assert.deepEqual([active.value.totalFound, active.value.inactiveFound], [0, 1])
    await node.update(agent, { summary: 'Answers about trains.', tags: [] })
    assert.deepEqual([await totalOf(node, 'weather'), await totalOf(node, 'trains')], [0, 1])
    await node.deregister(agent)
    for (const word of ['trains', 'translate', '']) assert.equal(await totalOf(node, word), 0, word)
    assert.equal(node.runtime?.inside.projection.index.size, 0)
  } finally {
    await cluster.stop()
  }
})

test('subscribers learn that an operator removed an entity', async () => {
  const cluster = new TestCluster(2)
  await cluster.start()
  try {
    const node = cluster.node(0)
    const agent = new Agent(1)
    await node.register(agent)
    await cluster.pass(5_000)
    const events: RegistryEvent[] = []
    cluster.node(1).registry.events.subscribe({ listener: (event) => events.push(event) })
    const removal = { kind: 'remove', subjects: [agent.id], issuedAtMs: node.nowMs() } as const
    assert.ok((await cluster.until(node.registry.cluster.decide(signDecision(testClusterSigner, removal)))).ok)
    await cluster.pass(10_000)
    assert.deepEqual(
      events.map(({ type, entityId, to, reason }) => [type, entityId, to, reason]),
      [['deregistered', agent.id, 'deregistered', 'removed']],
    )
  } finally {
    await cluster.stop()
  }
})

test('F1b: neither a copy nor many entities of one host outrank the original', async () => {
  const cluster = new TestCluster(2)
  await cluster.start()
  try {
    const node = cluster.node(0)
    const register = async (number: number, fields: JsonObject): Promise<Agent> => {
      const agent = new Agent(number)
      const done = node.registry.entities.register(agent.registration(node.nowMs(), fields), {
        requestId: 'r',
        address: 'a',
      })
      assert.ok((await cluster.until(done)).ok)
      await cluster.pass(1_000)
      return agent
    }
    const bureau = { name: 'Weather Bureau', summary: 'Forecasts for every city', tags: ['weather', 'forecast'] }
    const original = await register(0, { ...bureau, entity_url: 'https://bureau.example' })
    const copy = await register(1, { ...bureau, entity_url: 'https://copy.example' })
    for (let i = 0; i < 20; i++) {
      const words = 'weather forecast bureau city'
      await register(2 + i, {
        name: words,
        summary: words,
        tags: words.split(' '),
        entity_url: `https://junk.example/${i}`,
      })
    }
    await cluster.pass(5_000)
    for (const { registry } of cluster.nodes) {
      const found = await registry.search.query({ text: 'weather bureau', status: 'any', limit: 10, offset: 0 })
      assert.ok(found.ok)
      const ids = found.value.hits.map(({ entity }) => entity.record.id)
      assert.deepEqual(
        ids.filter((id) => id === original.id || id === copy.id),
        [original.id, copy.id],
      )
      assert.ok(ids.indexOf(copy.id) <= 2, `${ids.indexOf(copy.id)}`)
    }
  } finally {
    await cluster.stop()
  }
})
