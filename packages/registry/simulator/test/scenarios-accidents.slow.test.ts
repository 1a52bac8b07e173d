/** Ordinary accidents after which a node could be ready and wrong. The checkers of readiness and health run in all of them. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ClusterView } from '@rollcall/core'
import { type Actor, MINUTE, Scene, SECOND } from './support/scene.ts'

const stateOf = (scene: Scene, node: number) => scene.world.node(node).runtime?.inside.state ?? assert.fail('down')
const viewOf = (scene: Scene, node: number): ClusterView =>
  scene.world.node(node).runtime?.registry.cluster.view() ?? assert.fail('down')

const many = async (count: number, make: () => Promise<Actor>): Promise<Actor[]> => {
  const actors: Actor[] = []
  while (actors.length < count) actors.push(await make())
  return actors
}

const untilReady = async (scene: Scene, node: number, limitMs = 10 * SECOND): Promise<void> => {
  for (let ms = 0; ms < limitMs && scene.world.node(node).runtime?.inside.state.ready !== true; ms += 10)
    await scene.pass(10)
  assert.ok(stateOf(scene, node).ready, `not ready after ${limitMs} ms`)
}

test('S4: two wiped nodes wait for a suspended one, and then have its entities', async () => {
  const scene = await Scene.begin({ nodes: 3, profile: 'fast' })
  await many(8, () => scene.registered(0))
  scene.pause(0)
  for (const node of [1, 2]) scene.wipe(node)
  await scene.pass(20 * SECOND)
  for (const node of [1, 2]) assert.equal(stateOf(scene, node).ready, false)
  scene.resume(0)
  for (const node of [1, 2]) {
    await untilReady(scene, node)
    assert.equal(stateOf(scene, node).counts.inactive, 8)
  }
  await scene.settle()
})

test('S4c: a node restored in a busy cluster is ready with all active agents', async () => {
  const scene = await Scene.begin({ nodes: 3, profile: 'fast' })
  const copy = scene.world.node(2).backup()
  await many(8, () => scene.beating(0))
  await scene.pass(5 * SECOND)
  scene.kill(2)
  scene.world.node(2).restore(copy)
  scene.start(2)
  await untilReady(scene, 2)
  assert.equal(stateOf(scene, 2).counts.active, 8)
  await scene.settle()
})

test('S4c: a restarted node keeps waiting while its syncs with two peers take turns', async () => {
  const scene = await Scene.begin({ nodes: 3 })
  scene.kill(2)
  await many(700, () => scene.registered(0))
  // Without their kept gossip, the peers can transfer the entries only by sync.
  for (const node of [0, 1]) {
    scene.kill(node)
    scene.start(node)
    await scene.pass(SECOND)
    await untilReady(scene, node, 20 * SECOND)
  }
  scene.start(2)
  scene.world.node(2).slow(2 * SECOND)
  await untilReady(scene, 2, 3 * MINUTE)
  assert.equal(stateOf(scene, 2).counts.inactive, 700)
})

test('G3d: a node that pauses now and then finds new agents within a second after each pause', async () => {
  const scene = await Scene.begin({ nodes: 3, faults: { delayMaxMs: 150 } })
  for (let round = 0; round < 10; round++) {
    scene.pause(2)
    const actors = await many(3, async () => {
      const actor = await scene.registered(0)
      assert.equal(await actor.beat(0), 'accepted')
      await scene.pass(200)
      return actor
    })
    scene.resume(2)
    await scene.pass(SECOND)
    for (const actor of actors) scene.expectAll(actor, 'active')
  }
})

test('T4, T5: waves of agents leave room, and a node that was away all the time brings none back', async () => {
  const scene = await Scene.begin({ nodes: 3, profile: 'fast', settings: { entitiesMax: 12 } })
  const gone: Actor[] = []
  for (let wave = 0; wave < 3; wave++) {
    const actors = await many(8, () => scene.registered(wave % 2))
    await scene.pass(SECOND)
    if (wave === 0) scene.kill(2)
    for (const actor of actors) await actor.deregister(0)
    gone.push(...actors)
    await scene.pass(1.5 * scene.plan.settings.retentionMs)
  }
  assert.equal(scene.world.tally.actions.get('purge'), 2 * gone.length)
  scene.start(2)
  await untilReady(scene, 2)
  assert.equal(stateOf(scene, 2).counts.inactive, 0)
  await scene.settle()
  for (const actor of gone) scene.expectAll(actor, 'deregistered')
})

test('S3: two nodes stay healthy while both take writes', async () => {
  const scene = await Scene.begin({ nodes: 2, faults: { delayMaxMs: 30 } })
  const actors = [await scene.registered(0), await scene.registered(1)]
  for (let round = 0; round < 300; round++) {
    for (const [node, actor] of actors.entries()) {
      await actor.update(node, { summary: `${round}` })
      await scene.pass(50)
      assert.deepEqual(round < 60 ? [] : viewOf(scene, node).reasons, [])
    }
  }
  assert.ok(viewOf(scene, 0).healthy)
})

test('C9: two nodes whose clocks differ by ten minutes both warn', async () => {
  const scene = await Scene.begin({ nodes: 2 })
  scene.world.node(1).jumpClock(10 * MINUTE)
  await scene.pass(10 * SECOND)
  for (const node of [0, 1]) {
    const { healthy, warnings } = viewOf(scene, node)
    assert.deepEqual([healthy, warnings.map(({ kind }) => kind)], [false, ['clock_differs']])
  }
})

test('M1: an update on an isolated node gives way to a later registration, and no node is healthy meanwhile', async () => {
  const scene = await Scene.begin({ nodes: 3, profile: 'fast' })
  const actor = await scene.registered(0)
  await scene.pass(SECOND)
  scene.isolate(2)
  await actor.deregister(0)
  await actor.register(0)
  const registered = scene.entry(0, actor)
  await actor.update(2, { summary: 'replaced' })
  await scene.pass(20 * SECOND)
  for (const node of [0, 1, 2]) assert.equal(viewOf(scene, node).healthy, false)
  await scene.settle()
  assert.deepEqual(scene.entry(2, actor), registered)
})
