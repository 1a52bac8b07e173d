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
    const pages = store.pages.bind(store)
    let running = 0
    store.pages = async function* (table) {
      running++
      try {
        yield* pages(table)
      } finally {
        running--
      }
    }
    await node.start()
    assert.equal(running, 0)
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
