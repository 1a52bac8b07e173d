/** Regression tests for bugs found by the simulator, each as a minimal history. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { awaitedMembers, removeLostMembers } from '../src/operator.ts'
import { MINUTE, Scene, SECOND } from './support/scene.ts'

test('L7: nodes request missing beats if gossip fails after a partition', async () => {
  const scene = await Scene.begin({ nodes: 2, without: ['no-false-inactive'] })
  const actor = await scene.beating(0)
  await scene.pass(MINUTE)
  scene.isolate(0)
  await scene.pass(8 * MINUTE)
  assert.deepEqual(scene.statuses(actor), ['active', 'inactive'])
  scene.world.network.blockTopics(true)
  scene.heal()
  await scene.pass(2 * MINUTE)
  scene.expectAll(actor, 'active')
  scene.world.network.blockTopics(false)
  await scene.settle()
})

test('L7: a new node without gossip requests beats with every sync', async () => {
  const scene = await Scene.begin({ nodes: 2 })
  const actor = await scene.beating(0)
  scene.world.network.blockTopics(true)
  scene.wipe(1)
  await scene.pass(MINUTE)
  // Longer than the lease of the beats from the first request.
  await scene.expectSteady(actor, 'active', 10 * MINUTE)
  scene.world.network.blockTopics(false)
  await scene.settle()
})

test('L5: the threshold runs from the acceptance of a beat, even if a slow disk delays the response', async () => {
  const scene = await Scene.begin({ nodes: 1 })
  const actor = await scene.registered(0)
  await scene.pass(100)
  const [node, beganMs] = [scene.world.node(0), scene.world.nowMs()]
  node.diskDelayMaxMs = 800
  assert.equal(await actor.beat(0), 'accepted')
  node.diskDelayMaxMs = 0
  assert.ok(scene.world.nowMs() - beganMs > 10 && scene.world.nowMs() < 11 * SECOND)
  await scene.pass(6 * MINUTE)
  scene.expectAll(actor, 'inactive')
  await scene.settle()
})

test('S4a, M6: a wiped node with a slow clock rejects writes until it has the entries of its peer', async () => {
  const scene = await Scene.begin({ nodes: 2 })
  const actor = await scene.registered(0, { form: 'zynd', beatForm: 'zynd' })
  await actor.deregister(0)
  await scene.pass(MINUTE)
  const node = scene.world.node(1)
  node.crash()
  node.wipe()
  node.startsWithWrongClock = true
  node.jumpClock(-60 * MINUTE)
  node.start()
  await scene.pass(MINUTE)
  // The registration would be older than the tombstone, and the next sync would remove it.
  assert.equal(await actor.submit(1, actor.agent.registration(scene.world.trueMs(), {})), 'rejected')
  node.startsWithWrongClock = false
  node.correctClock()
  await scene.pass(MINUTE)
  await actor.register(1)
  await scene.pass(SECOND)
  scene.expectAll(actor, 'inactive')
  await scene.settle()
})

for (const behindMinutes of [41, 25]) {
  test(`T3, C5: a node restored from a backup with its clock ${behindMinutes} minutes behind does not resurrect entities`, async () => {
    const scene = await Scene.begin({ nodes: 2 })
    const actor = await scene.registered(0)
    await scene.pass(2 * MINUTE)
    const node = scene.world.node(1)
    const copy = node.backup()
    await actor.deregister(0)
    await scene.pass(40 * MINUTE)
    assert.equal(scene.entry(0, actor)?.kind, 'tombstone')
    scene.kill(1)
    node.restore(copy)
    node.startsWithWrongClock = true
    node.jumpClock(-behindMinutes * MINUTE)
    node.start()
    await scene.pass(2 * MINUTE)
    node.startsWithWrongClock = false
    node.correctClock()
    await scene.pass(2 * MINUTE)
    scene.expectAll(actor, 'deregistered')
    await scene.settle()
  })
}

test('I3: a goodbye takes effect before the disk of its node has stored it', async () => {
  const scene = await Scene.begin({ nodes: 2 })
  const actor = await scene.beating(0)
  // Checkers run every thirty seconds.
  await scene.pass(8 * MINUTE - 10 - scene.world.nowMs())
  actor.stopBeating()
  scene.world.node(0).diskDelayMaxMs = 5_000
  const answer = actor.beat(0, 'inactive')
  await scene.pass(20 * SECOND)
  assert.equal(await answer, 'accepted')
  scene.world.node(0).diskDelayMaxMs = 0
  await scene.pass(SECOND)
  scene.expectAll(actor, 'inactive')
  await scene.settle()
})

test('S5: a sync may replace the registration of a beat that waits for its batch', async () => {
  const scene = await Scene.begin({ nodes: 2 })
  const actor = await scene.registered(0)
  await scene.pass(MINUTE)
  // Opens the batch window, in which the following operations wait.
  await actor.update(0, { summary: 'new' })
  await scene.pass(1)
  await actor.deregister(0)
  await scene.pass(1)
  await actor.register(0)
  await scene.pass(30)
  // The new registration is still on its way to this node.
  assert.equal(await actor.beat(1), 'accepted')
  await scene.pass(SECOND)
  await scene.settle()
})

test('C7a: a node with a slow clock removes operations, and a sync restores them', async () => {
  const scene = await Scene.begin({ nodes: 2 })
  const actor = await scene.registered(1)
  const node = scene.world.node(1)
  node.jumpClock(-60 * MINUTE)
  await scene.pass(6 * MINUTE)
  assert.equal(scene.entry(1, actor), undefined)
  scene.kill(1)
  scene.start(1)
  await scene.pass(MINUTE)
  scene.expectAll(actor, 'inactive')
  await scene.settle()
})

test('C7a: a node keeps what it accepted with a fast clock for one threshold after the correction', async () => {
  const scene = await Scene.begin({ nodes: 2 })
  const node = scene.world.node(1)
  node.jumpClock(60 * MINUTE)
  const actor = await scene.registered(1, { form: 'zynd', beatForm: 'zynd' })
  await scene.pass(MINUTE)
  assert.deepEqual(scene.statuses(actor), ['unknown', 'inactive'])
  node.correctClock()
  await scene.settle()
  scene.expectAll(actor, 'inactive')
})

test('T5, C7a: a registration that a slow clock has backdated does not let in the one before its tombstone', async () => {
  const scene = await Scene.begin({ nodes: 3, profile: 'fast' })
  const actor = await scene.registered(0, { form: 'zynd', beatForm: 'zynd' })
  await scene.pass(SECOND)
  scene.kill(1)
  await actor.deregister(0)
  await scene.pass(1.5 * scene.plan.settings.retentionMs)
  await actor.register(0)
  await actor.beat(0)
  await scene.pass(SECOND)
  const { registeredAtMs } = scene.entry(0, actor)
  scene.isolate(2)
  scene.world.node(0).jumpClock(-60 * MINUTE)
  await scene.pass(15 * SECOND)
  assert.ok(scene.entry(0, actor).registeredAtMs < registeredAtMs)
  scene.world.node(0).correctClock()
  scene.start(1)
  await scene.pass(15 * SECOND)
  await scene.settle()
  assert.equal(scene.entry(0, actor).registeredAtMs, registeredAtMs)
})

//            10 s                        30 s                 21 min
// n1, n2     lose their disks            wait …               ready
// x1         connected, but no source    leaves for good      is removed by the operator
test('S4b: nodes without data wait for a member that has left, until the operator removes it', async () => {
  const scene = await Scene.begin({ nodes: 2 })
  const { world } = scene
  const readiness = () => world.nodes.map(({ runtime }) => runtime.inside.state.ready)
  const member = scene.attacker()
  for (const node of [0, 1]) scene.crash(node)
  for (const node of world.nodes) {
    node.wipe()
    node.start()
    await scene.pass(10 * SECOND)
  }
  member.end()
  await scene.pass(20 * MINUTE)
  assert.deepEqual(readiness(), [false, false])
  assert.deepEqual(awaitedMembers(world), [member.id])

  await removeLostMembers(world, [member.id])
  await scene.pass(MINUTE)
  assert.deepEqual(readiness(), [true, true])
  const actor = await scene.beating(1)
  await scene.expectSteady(actor, 'active', MINUTE)
  await scene.settle()
})

// n1    beat (gossiped)                      beat, before or after it notices the pause
// n2                       beat (gossiped)   paused …
// n3                                         knows only the beat of n2
for (const beatForm of ['native', 'zynd']) {
  for (const [when, pausedMs] of [
    ['before', SECOND],
    ['after', 17 * SECOND],
  ]) {
    test(`U5a: a ${beatForm} beat of a second process ${when} the loss of the other's node ends the suspicion`, async () => {
      const scene = await Scene.begin({ nodes: 3 })
      const actor = await scene.registered(0, { beatForm })
      for (const node of [0, 1]) {
        await scene.pass(2 * SECOND)
        assert.equal(await actor.beat(node), 'accepted')
      }
      await scene.pass(SECOND)
      scene.pause(1)
      await scene.pass(pausedMs)
      assert.equal(await actor.beat(0), 'accepted')
      await scene.pass(18 * SECOND - pausedMs)
      const { orphans, suspects } = scene.world.node(2).runtime.inside.state
      assert.deepEqual([[...orphans.unreachable], [...suspects]], [[scene.world.node(1).id], []])
      scene.resume(1)
      await scene.settle()
    })
  }
}

// n1    has missed the report, as when it held a tombstone     gets the beats of the entity
// n2    has a report that names a time in the future           must let n1 refute it
test('U3a: a false report does not last if the entity connects to a node that has missed it', async () => {
  const scene = await Scene.begin({ nodes: 2 })
  const { world } = scene
  const actor = await scene.registered(1)
  await scene.pass(SECOND)
  const { state } = world.node(1).runtime.inside
  state.entities.get(actor.id).live.suspicion = {
    timeMs: Math.floor(world.trueMs()) + MINUTE,
    count: 1,
    isRefuted: false,
  }
  actor.startBeating(0)
  await scene.pass(SECOND)
  scene.expectAll(actor, 'active')
  assert.deepEqual([...state.suspects], [])
  await scene.settle()
})

test('U3b: a false report does not last at a node that has missed the refutation of a later one', async () => {
  const scene = await Scene.begin({ nodes: 2 })
  const actor = await scene.registered(1)
  await scene.pass(SECOND)
  const [home, other] = [0, 1].map((at) => scene.world.node(at).runtime.inside.state)
  const timeMs = Math.floor(scene.world.trueMs()) + MINUTE
  home.entities.get(actor.id).live.suspicion = { timeMs, count: 1, isRefuted: true }
  other.entities.get(actor.id).live.suspicion = { timeMs: timeMs - SECOND, count: 1, isRefuted: false }
  actor.startBeating(0)
  await scene.pass(SECOND)
  scene.expectAll(actor, 'active')
  assert.deepEqual([...other.suspects], [])
  await scene.settle()
})

// n1    down …    starts, and gets a beat that is dated before its start    paused    resumes
// n2              suspects both entities, and then only the one that has not returned
test('U5: an entity with a slow clock is not taken for one that its node has lost in a restart', async () => {
  const scene = await Scene.begin({ nodes: 2 })
  const [slow, lost] = [await scene.registered(0, { offsetMs: -40 * SECOND }), await scene.registered(0)]
  for (const actor of [slow, lost]) await actor.beat(0)
  await scene.pass(SECOND)
  scene.kill(0)
  await scene.pass(20 * SECOND)
  scene.start(0)
  await scene.pass(SECOND)
  assert.equal(await slow.beat(0), 'accepted')
  await scene.pass(SECOND)
  scene.pause(0)
  await scene.pass(20 * SECOND)
  const { suspects } = scene.world.node(1).runtime.inside.state
  assert.equal(suspects.size, 2)
  scene.resume(0)
  await scene.pass(6 * SECOND)
  assert.deepEqual([...suspects], [lost.id])
  await scene.settle()
})
