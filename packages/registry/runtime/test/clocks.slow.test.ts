/** Wrong and changing system clocks of running nodes (C5, C6). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Session } from '@rollcall/core'
import { Agent } from './support/agent.ts'
import { TestCluster, type TestNode, withCluster } from './support/cluster.ts'

const HOUR_MS = 3_600_000

/** Registers an agent and sends its first heartbeat at `node`. */
const startAgent = async (
  node: TestNode,
  seed: number,
): Promise<{ readonly agent: Agent; readonly session: Session }> => {
  const agent = new Agent(seed)
  await node.register(agent)
  const session = node.session(agent)
  assert.equal(await node.beat(agent, session), 'accepted')
  return { agent, session }
}

for (const size of [1, 3]) {
  test(`C5: after ${size} nodes slept for an hour with their machine, each accepts heartbeats and registrations at once`, () =>
    withCluster(size, async (cluster) => {
      const lives = []
      for (const [i, node] of cluster.nodes.entries()) lives.push({ node, ...(await startAgent(node, i)) })
      // Stops between two statuses, which are sent every 5 s.
      await cluster.pass(32_000)
      // The monotonic clock stops while a machine sleeps.
      for (const node of cluster.nodes) node.clock.stepWall(HOUR_MS)
      await cluster.pass(1_000)
      for (const [i, { node, agent, session }] of lives.entries()) {
        assert.deepEqual(node.registry.cluster.readiness(), { ready: true })
        assert.equal(await node.beat(agent, session), 'accepted')
        await node.register(new Agent(100 + i))
      }
      for (let i = 0; i < 20; i++) {
        await cluster.pass(30_000)
        for (const { node, agent, session } of lives) {
          assert.equal(await node.beat(agent, session), 'accepted')
          for (const other of cluster.nodes) assert.equal(await other.status(agent), 'active')
        }
      }
    }))
}

test('Mass false death, C6: a node whose clock jumps is not ready, expires no entity, and is ready again once its clock is correct', () =>
  withCluster(3, async (cluster) => {
    const [a, b, c] = [cluster.node(0), cluster.node(1), cluster.node(2)]
    const lives = [await startAgent(a, 1), await startAgent(b, 2)]
    for (const jumpMs of [HOUR_MS, -HOUR_MS]) {
      await cluster.pass(6_000)
      const late = new Agent(3 + Number(jumpMs > 0))
      await b.register(late)
      await cluster.pass(1_000)
      a.clock.stepWall(jumpMs)
      for (let i = 0; i < 24; i++) {
        await cluster.pass(30_000)
        // An agent that the first node rejects continues at the next.
        for (const { agent } of lives) {
          assert.equal(await a.beat(agent), 'storage_error')
          assert.equal(await b.beat(agent), 'accepted')
          for (const node of cluster.nodes) assert.equal(await node.status(agent), 'active')
        }
      }
      assert.match(JSON.stringify(a.registry.cluster.readiness()), /the clock of this node differs/)
      const found = await a.registry.search.query({ text: '', status: 'active', limit: 10, offset: 0 })
      assert.equal(found.ok ? '' : found.code, 'node_not_ready', 'it cannot tell which agents are active')
      await assert.rejects(a.register(new Agent(9)), /the clock of this node differs/)
      for (const node of [b, c]) assert.deepEqual(node.registry.cluster.readiness(), { ready: true })
      assert.equal(await b.beat(late), 'accepted')
      await cluster.pass(1_000)
      assert.deepEqual([await a.status(late), await c.status(late)], ['inactive', 'active'])
      a.clock.stepWall(-jumpMs)
      await cluster.pass(1_000)
      assert.deepEqual(a.registry.cluster.readiness(), { ready: true })
      assert.equal(await a.status(late), 'active', 'it requests the heartbeats that it rejected')
      for (const { agent } of lives) {
        assert.equal(await a.beat(agent), 'accepted')
        for (const node of cluster.nodes) assert.equal(await node.status(agent), 'active')
      }
    }
  }))

test('C6: a node that starts with a wrong clock is not ready until it is corrected, and the others stay ready', async () => {
  const cluster = new TestCluster(3)
  const [a, b, wrong] = [cluster.node(0), cluster.node(1), cluster.node(2)]
  wrong.clock.stepWall(-HOUR_MS)
  await cluster.start()
  assert.match(JSON.stringify(wrong.registry.cluster.readiness()), /the clock of this node differs/)
  assert.deepEqual([a.registry.cluster.readiness(), b.registry.cluster.readiness()], [{ ready: true }, { ready: true }])
  wrong.clock.stepWall(HOUR_MS)
  assert.deepEqual(wrong.registry.cluster.readiness(), { ready: true })
  await cluster.stop()
})
