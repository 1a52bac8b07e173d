import assert from 'node:assert/strict'
import { test } from 'node:test'
import { putMember } from '@rollcall/core'
import { Agent } from './support/agent.ts'
import { TestCluster } from './support/cluster.ts'

test('S5: a start ends all its scans, so that the store can delete replaced values', async () => {
  const cluster = new TestCluster(1)
  await cluster.start()
  try {
    const node = cluster.node(0)
    const agent = new Agent(1)
    await node.register(agent)
    assert.equal(await node.beat(agent), 'accepted')
    // Until the next flush, a crash can undo the heartbeat.
    await cluster.pass(60_000)
    await node.crash()
    const { store } = node
    const [scan, pages] = [store.scan.bind(store), store.pages.bind(store)]
    let [started, ended] = [0, 0]
    async function* counted<T>(rows: AsyncIterable<T>): AsyncGenerator<T> {
      started++
      try {
        yield* rows
      } finally {
        ended++
      }
    }
    store.scan = (...range) => counted(scan(...range))
    store.pages = (table) => counted(pages(table))
    await node.start()
    assert.ok(started > 0)
    assert.equal(ended, started)
  } finally {
    await cluster.stop()
  }
})

test('a node with the restored copy of another one does not list itself as another member', async () => {
  const cluster = new TestCluster(1)
  await cluster.start()
  try {
    const node = cluster.node(0)
    await node.store.write([putMember(node.id, { silentMs: 0, auditHead: undefined })], { durable: true })
    await node.crash()
    await node.start()
    const { nodes, reasons } = node.registry.cluster.view()
    assert.deepEqual([nodes.length, reasons], [1, []])
  } finally {
    await cluster.stop()
  }
})
