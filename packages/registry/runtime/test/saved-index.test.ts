import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { SavedIndex, SavedIndexPart } from '../src/index.ts'
import { Agent } from './support/agent.ts'
import { TestCluster, type TestNode } from './support/cluster.ts'

/** Keeps copies of the parts, like a file. */
class SavedInMemory implements SavedIndex {
  parts: SavedIndexPart[] = []
  /** Number of parts that can be read before an error. */
  readable = Number.POSITIVE_INFINITY
  wasReadToEnd = false

  async *read(): AsyncGenerator<SavedIndexPart> {
    for (const [i, part] of this.parts.entries()) {
      if (i === this.readable) throw new Error('damaged')
      yield part
    }
    this.wasReadToEnd = true
  }

  async write(_: unknown, parts: Iterable<SavedIndexPart>): Promise<void> {
    this.parts = Array.from(parts, (part) => structuredClone(part))
  }
}

/** Runs `work` with one node that saves its index. */
const withSavedIndex = async (
  work: (cluster: TestCluster, node: TestNode, saved: SavedInMemory) => Promise<void>,
): Promise<void> => {
  const cluster = new TestCluster(1)
  const node = cluster.node(0)
  const saved = new SavedInMemory()
  node.savedIndex = saved
  await cluster.start()
  try {
    await work(cluster, node, saved)
  } finally {
    await cluster.stop()
  }
}

const restart = async (cluster: TestCluster, node: TestNode): Promise<void> => {
  await node.crash()
  await cluster.until(node.start())
}

test('F1: a node restores its saved index, except for entities that have changed since', () =>
  withSavedIndex(async (cluster, node, saved) => {
    const [updated, deregistered, unchanged] = [new Agent(1), new Agent(2), new Agent(3)]
    for (const agent of [updated, deregistered, unchanged]) await node.register(agent)
    assert.ok(node.runtime)
    await cluster.until(node.runtime.stop())
    assert.equal(saved.parts.length, 2)
    await restart(cluster, node)
    assert.equal((await node.found('weather', 'any')).length, 3)

    await node.update(updated, { summary: 'Answers about trains.', tags: [] })
    await node.deregister(deregistered)
    const expect = async (): Promise<void> => {
      await restart(cluster, node)
      assert.deepEqual(await node.found('weather', 'any'), [unchanged.id])
      assert.deepEqual(await node.found('trains', 'any'), [updated.id])
      const { entities } = node.registry.entities.list({ category: 'test', limit: 10, offset: 0 })
      assert.deepEqual(entities.map(({ id }) => id).sort(), [updated.id, unchanged.id].sort())
    }
    await expect()
    saved.readable = 1
    await expect()
  }))

test('F1: a node uses its saved index also if entities change before it is read', () =>
  withSavedIndex(async (cluster, node, saved) => {
    const [beating, silent, added] = [new Agent(1), new Agent(2), new Agent(3)]
    for (const agent of [beating, silent]) await node.register(agent)
    assert.ok(node.runtime)
    await cluster.until(node.runtime.stop())
    await node.crash()
    saved.wasReadToEnd = false
    await cluster.until(node.start({ buildsIndex: false }))
    assert.equal(await node.beat(beating), 'accepted')
    await node.register(added)
    await cluster.until(node.runtime.buildIndex())
    assert.ok(saved.wasReadToEnd)
    assert.deepEqual(await node.found('weather', 'active'), [beating.id])
    assert.equal((await node.found('weather', 'any')).length, 3)
  }))
