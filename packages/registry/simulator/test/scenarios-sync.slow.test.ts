/** Scenarios with gossip blocked, so that only the periodic sync transfers entries. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { leaseMs } from '@rollcall/core'
import { type Actor, MINUTE, Scene, SECOND } from './support/scene.ts'

const INTERVAL = 30 * SECOND

const isEqual = (scene: Scene): boolean => scene.digests().size === 1

/** Returns the number of seconds until all nodes have equal digests. */
const secondsToEqual = async (scene: Scene): Promise<number> => {
  for (let seconds = 0; seconds <= 120; seconds++) {
    if (isEqual(scene)) return seconds
    await scene.pass(SECOND)
  }
  return Number.POSITIVE_INFINITY
}

for (const nodes of [2, 3, 5]) {
  test(`S1: ${nodes} nodes converge within 30 s without gossip`, async () => {
    const scene = await Scene.begin({ nodes })
    assert.equal(scene.plan.settings.syncIntervalMs, INTERVAL)
    scene.world.network.blockTopics(true)
    const actors = Array.from({ length: 2 * nodes }, () => scene.actor())
    const change: ((actor: Actor, node: number) => Promise<unknown>)[] = [
      (actor, node) => actor.register(node),
      (actor, node) => actor.update(node, { summary: 'forecast' }),
      (actor, node) => actor.deregister(node),
    ]
    for (const [round, operation] of change.entries()) {
      // Every round uses different nodes and starts at a different offset from the sync interval.
      for (const [i, actor] of actors.entries()) await operation(actor, (i + round) % nodes)
      assert.equal(isEqual(scene), false)
      const seconds = await secondsToEqual(scene)
      assert.ok(seconds <= 30, `equal after ${seconds} s`)
      await scene.pass(7 * SECOND)
    }
    for (const actor of actors) scene.expectAll(actor, 'deregistered')
    await scene.settle()
  })
}

test('S1, L7: without gossip, a beating entity stays active on all nodes and a silent one becomes inactive', async () => {
  const scene = await Scene.begin({ nodes: 3 })
  scene.world.network.blockTopics(true)
  const [steady, brief] = [scene.actor(), scene.actor()]
  for (const actor of [steady, brief]) {
    await actor.register(0)
    actor.startBeating(1)
  }
  await scene.pass(2 * INTERVAL)
  for (let i = 0; i < 10; i++) {
    await scene.pass(MINUTE)
    scene.expectAll(steady, 'active')
    scene.expectAll(brief, 'active')
  }
  brief.stopBeating()
  // Without a silence report, the other nodes wait for the end of the lease (L4).
  await scene.pass(leaseMs(scene.plan.settings) + 2 * INTERVAL)
  scene.expectAll(brief, 'inactive')
  scene.expectAll(steady, 'active')
  scene.world.network.blockTopics(false)
  await scene.settle()
})
