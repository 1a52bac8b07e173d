/** Tools and long texts, which records name by their hashes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  deltaLayout,
  entryDelta,
  type JsonObject,
  makeRecord,
  type Operation,
  splitContents,
  toolsIn,
} from '@rollcall/protocol'
import { MemoryStore } from '@rollcall/testkit'
import { Agent } from './support/agent.ts'
import { type TestCluster, type TestNode, withCluster } from './support/cluster.ts'
import { Developer } from './support/developer.ts'
import { gossipOf } from './support/other-version.ts'

const CALLER = { requestId: 'r', address: '127.0.0.1' }

const toolsOf = (count: number, chars: number, word = 'tide'): JsonObject[] =>
  Array.from({ length: count }, (_, i) => ({
    name: `${word}_${i}`,
    description: '潮'.repeat(chars),
    inputSchema: { type: 'object' },
  }))

const split = (fields: JsonObject, sign: (body: JsonObject) => Operation): Operation => {
  const parts = splitContents(fields)
  assert.ok(parts.ok)
  return { ...sign(parts.value.body), contents: parts.value.contents }
}

const register = async (cluster: TestCluster, node: TestNode, agent: Agent, fields: JsonObject): Promise<string> => {
  const operation = split(fields, (body) => agent.registration(node.nowMs(), body))
  const result = await cluster.until(node.registry.entities.register(operation, CALLER))
  return result.ok ? 'ok' : `${result.code}: ${result.message}`
}

const update = async (cluster: TestCluster, node: TestNode, agent: Agent, fields: JsonObject): Promise<void> => {
  await cluster.pass(2)
  const operation = split(fields, (body) => agent.update(node.nowMs(), body))
  assert.ok((await cluster.until(node.registry.entities.update(agent.id, operation, CALLER))).ok)
}

const toolsOn = async (node: TestNode, agent: Agent) => toolsIn((await node.view(agent))?.record.profile.tools)

const storedContents = async ({ store }: TestNode): Promise<number> => {
  let count = 0
  for await (const _ of store.scan('content')) count++
  return count
}

test('K1, K2, K3: 50 records share one copy of 1 MiB of tools, and gossip does not carry it', async () => {
  await withCluster(2, async (cluster) => {
    const [node, other] = [cluster.node(0), cluster.node(1)]
    const fields = {
      tools: toolsOf(1_000, 320),
      summary: '🌊'.repeat(4_000),
      tags: Array.from({ length: 100 }, (_, i) => `${i}`.padEnd(64, 'ü')),
    }
    const agents = Array.from({ length: 50 }, (_, i) => new Agent(i))
    const { body, contents } = ((parts) => (parts.ok ? parts.value : assert.fail(parts.message)))(splitContents(fields))
    const received = (): number => other.metrics.counted('sync_bytes_total', { direction: 'in' })
    const before = received()
    for (const agent of agents) {
      const operation = { ...agent.registration(node.nowMs(), body), contents }
      assert.ok((await cluster.until(node.registry.entities.register(operation, CALLER))).ok)
      await node.beat(agent)
    }
    await cluster.pass(1_000)
    assert.ok(received() - before < 1.2 * 2 ** 20, `${received() - before} bytes`)
    for (const one of cluster.nodes) {
      const { record } = (await one.view(new Agent(49))) ?? assert.fail('unknown')
      const { tools, summary, tags } = record.profile
      assert.deepEqual({ tools: toolsIn(tools), summary, tags }, fields)
      assert.deepEqual([one.state.counts.active, one.state.contents.size, await storedContents(one)], [50, 3, 3])
      assert.ok(record.bytes.length < 1_000 && one.state.units < 350)
    }
  })
})

test('K4: a content is on disk with the acknowledgment, and is freed with the last record that names it', async () => {
  await withCluster(1, async (cluster) => {
    const node = cluster.node(0)
    const [one, two] = [new Agent(1), new Agent(2)]
    for (const agent of [one, two]) assert.equal(await register(cluster, node, agent, { tools: toolsOf(3, 9) }), 'ok')
    await update(cluster, node, one, { tools: toolsOf(2, 9, 'wave') })
    await node.crash()
    await cluster.until(node.start())
    assert.deepEqual([await toolsOn(node, one), await toolsOn(node, two)], [toolsOf(2, 9, 'wave'), toolsOf(3, 9)])
    await update(cluster, node, one, { summary: 'Still has its tools.' })
    await node.deregister(two)
    assert.deepEqual([await toolsOn(node, one), await storedContents(node)], [toolsOf(2, 9, 'wave'), 1])
    await update(cluster, node, one, { tools: null })
    assert.deepEqual([await toolsOn(node, one), await storedContents(node), node.state.units], [[], 0, 2])
  })
})

test('K3: a node that was away, or is empty, has all contents when it is ready, and needs no replaced one', async () => {
  await withCluster(2, async (cluster) => {
    const [node, other] = [cluster.node(0), cluster.node(1)]
    const agents = Array.from({ length: 80 }, (_, i) => new Agent(i))
    const expected = (i: number) => toolsOf(i === 7 ? 900 : 5, 300, `new${i}`)
    for (const [i, agent] of agents.entries()) await register(cluster, node, agent, { tools: toolsOf(1, 9, `old${i}`) })
    await other.stop()
    for (const [i, agent] of agents.entries()) await update(cluster, node, agent, { tools: expected(i) })
    for (const isWiped of [false, true]) {
      if (isWiped) {
        await other.stop()
        other.store = new MemoryStore()
      }
      await cluster.until(other.start())
      for (let i = 0; i < 2_000 && !other.isReady; i++) await cluster.pass(5)
      for (const [i, agent] of agents.entries()) assert.deepEqual(await toolsOn(other, agent), expected(i))
      assert.equal(await storedContents(other), agents.length)
    }
  })
})

test('K3, B3: an empty node becomes ready although the records fill nearly all of its capacity', async () => {
  await withCluster(2, async (cluster) => {
    const [node, other] = [cluster.node(0), cluster.node(1)]
    await other.stop()
    for (let i = 0; i < 63; i++) await register(cluster, node, new Agent(i), { tools: toolsOf(1, 9, `own${i}`) })
    other.store = new MemoryStore()
    other.settings = { entitiesMax: 128 }
    await cluster.until(other.start())
    await cluster.pass(15_000)
    assert.deepEqual([other.isReady, other.state.contents.size], [true, 63])
  })
})

test('K3: a record whose content no node has is not accepted', async () => {
  await withCluster(2, async (cluster) => {
    const [node, agent] = [cluster.node(0), new Agent(1)]
    const operations = [split({ tools: toolsOf(1, 9) }, (body) => agent.registration(node.nowMs(), body))]
    const record = makeRecord({ id: agent.id, publicKey: agent.signer.publicKey, operations })
    assert.ok(record.ok)
    gossipOf(node).send(deltaLayout(entryDelta(record.value)))
    await cluster.pass(6_000)
    assert.equal(cluster.node(1).metrics.counted('dropped_total', { queue: 'deltas', reason: 'incomplete' }), 1)
    assert.equal(await cluster.node(1).view(agent), undefined)
  })
})

test('K1, K2: each refusal names the field and the limit', async () => {
  await withCluster(1, async (cluster) => {
    const [node, agent] = [cluster.node(0), new Agent(1)]
    const refusals: readonly (readonly [JsonObject, RegExp])[] = [
      [{ tools: toolsOf(1_001, 1) }, /tools has 1001 entries, at most 1000/],
      [{ tools: [{ name: 'a' }, { name: 'b'.repeat(1_000) }] }, /tools has an entry, number 2, whose name has 1000/],
      [{ tools: [{ name: '\ud83c' }] }, /tools is not JSON, has half a character/],
      [{ summary: 'x'.repeat(4_001) }, /summary has 4001 characters, at most 4000/],
      [{ summary: { content_sha256: '0'.repeat(64), bytes: 9 } }, /summary names a content, but no text in contents/],
    ]
    for (const [fields, message] of refusals) assert.match(await register(cluster, node, agent, fields), message)
    const large = splitContents({ tools: toolsOf(1_000, 400) })
    assert.match(large.ok ? '' : large.message, /^tools has \d+ bytes as JSON, at most 1048576/)
    assert.equal(await storedContents(node), 0)
  })
})

test('K4: contents count for the capacity of a node and the quota of a developer, equal ones once', async () => {
  await withCluster(
    1,
    async (cluster) => {
      const [node, owner] = [cluster.node(0), new Developer(1)]
      const owned = (number: number, word: string) =>
        register(cluster, node, new Agent(number), {
          tools: toolsOf(10, 1_000, word),
          ...owner.proofOf(new Agent(number)),
        })
      assert.deepEqual([await owned(1, 'a'), await owned(2, 'a')], ['ok', 'ok'])
      assert.match(await owned(3, 'b'), /^quota_exceeded: this team or key has 2 instances and 8 times 4 KiB of tools/)
      await update(cluster, node, new Agent(1), { summary: 'fits' })
      assert.match(await register(cluster, node, new Agent(4), { tools: toolsOf(40, 1_000) }), /^registry_full/)
    },
    { entitiesMax: 32, entitiesPerDeveloperMax: 12 },
  )
})
