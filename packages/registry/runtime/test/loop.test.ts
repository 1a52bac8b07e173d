import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Agent } from './support/agent.ts'
import { TestCluster } from './support/cluster.ts'

test('L9: while store writes fail, the inbox stays within its bound, timers included', async () => {
  const inboxMax = 20
  const cluster = new TestCluster(1, { inboxMax })
  const node = cluster.node(0)
  await cluster.start()
  node.failWrites(true)
  // The ticks of forty seconds are eight times the bound.
  await cluster.pass(40_000)
  const waiting = node.runtime?.inside.inboxLength() ?? assert.fail()
  assert.ok(waiting >= inboxMax && waiting <= 2 * inboxMax, `${waiting} events wait`)
  node.failWrites(false)
  await cluster.pass(5_000)
  assert.equal(node.runtime?.inside.inboxLength(), 0)
  await cluster.stop()
})

test('I3, S5: after a step throws, the node writes, answers and processes nothing more', async () => {
  const cluster = new TestCluster(1)
  const node = cluster.node(0)
  await cluster.start()
  const agent = new Agent(1)
  await node.register(agent)
  const beats = async (): Promise<number> => {
    let rows = 0
    for await (const _ of node.store.scan('beat')) rows++
    return rows
  }
  node.breakStep()
  assert.equal(await node.beat(agent), 'storage_error')
  assert.deepEqual(node.faults.map(String), ['Error: injected fault'])
  await cluster.pass(60_000)
  assert.equal(await beats(), 0)
  assert.equal(node.faults.length, 1)
  // Ends without `stop`, as the process would.
  await node.crash()
  await node.start()
  assert.equal(await node.beat(agent), 'accepted')
  assert.equal(await node.status(agent), 'active')
  await cluster.stop()
})
