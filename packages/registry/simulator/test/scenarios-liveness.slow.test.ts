/** Scenarios for heartbeats and leases. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MINUTE, Scene, SECOND } from './support/scene.ts'

const HOUR = 60 * MINUTE

test('L3: nodes converge after both sides of a partition accepted the same beat', async () => {
  const scene = await Scene.begin({ nodes: 2 })
  const actor = await scene.registered(0, { beatForm: 'zynd' })
  await scene.pass(MINUTE)
  scene.cut([0], [1])
  const beat = actor.agent.beat({ node: scene.world.node(0).id, nonce: '' }, scene.world.trueMs())
  assert.equal(await actor.sendBeat(0, beat), 'accepted')
  assert.equal(await actor.sendBeat(1, beat), 'accepted')
  scene.heal()
  await scene.pass(MINUTE)
  assert.equal(scene.digests().size, 1)
  await scene.settle()
})

test('L4: a wiped node with a clock set back assigns no time twice', async () => {
  const scene = await Scene.begin({ nodes: 2 })
  const actor = await scene.registered(1)
  await scene.pass(MINUTE)
  scene.crash(1)
  scene.world.node(1).wipe()
  // The clock is set back within the allowed skew, but behind times that the node has already assigned.
  scene.world.node(1).machine.stepWall(-10 * SECOND)
  scene.start(1)
  await scene.pass(5 * SECOND)
  assert.equal(await actor.update(1, { summary: 'later' }), 'ok')
  await scene.settle()
  scene.expectAll(actor, 'inactive')
})

test('L3: an entity that moved to another node stays active when its former home node crashes', async () => {
  const scene = await Scene.begin({ nodes: 3 })
  const actor = await scene.beating(1)
  await scene.pass(2 * MINUTE)
  actor.startBeating(0)
  await scene.pass(2 * MINUTE)
  scene.crash(1)
  for (let i = 0; i < 12; i++) {
    await scene.pass(MINUTE)
    assert.deepEqual(scene.statuses(actor), ['active', 'down', 'active'])
  }
  await scene.settle()
})

test('L3: an entity that moved stays active when its lease on the former home node ends', async () => {
  const scene = await Scene.begin({ nodes: 3 })
  const actor = await scene.beating(1)
  await scene.pass(2 * MINUTE)
  actor.startBeating(0)
  await scene.expectSteady(actor, 'active', 20 * MINUTE)
  await scene.settle()
})

test('L3: an entity stays active when the lease of a replayed beat ends on another node', async () => {
  const scene = await Scene.begin({ nodes: 3 })
  const actor = await scene.beating(1, { beatForm: 'zynd' })
  await scene.pass(5 * MINUTE)
  const beat = actor.agent.beat({ node: scene.world.node(2).id, nonce: '' }, scene.world.trueMs() - 5 * SECOND)
  assert.equal(await actor.sendBeat(2, beat), 'accepted')
  await scene.expectSteady(actor, 'active', 10 * MINUTE)
  await scene.settle()
})

test('L4, L7: a wiped node recovers an entity by sync and marks it inactive at the end of its lease', async () => {
  const scene = await Scene.begin({ nodes: 2 })
  const actor = await scene.registered(0)
  await scene.pass(MINUTE)
  await actor.beat(0)
  await scene.pass(MINUTE)
  scene.wipe(0)
  await scene.pass(2 * MINUTE)
  scene.expectAll(actor, 'active')
  await scene.pass(5 * MINUTE)
  scene.expectAll(actor, 'inactive')
  await scene.settle()
})

test('L3: an entity stays active if two nodes are connected only through a third', async () => {
  const scene = await Scene.begin({ nodes: 3 })
  const actor = await scene.beating(1)
  await scene.pass(MINUTE)
  scene.cut([0], [1])
  await scene.expectSteady(actor, 'active', 15 * MINUTE, MINUTE)
  assert.equal(scene.digests().size, 1)
  await scene.settle()
})

test('L4: entities of a suspended node become inactive with their leases, although its connections are open', async () => {
  const scene = await Scene.begin({ nodes: 3 })
  const actor = await scene.beating(1)
  await scene.pass(MINUTE)
  actor.stopBeating()
  scene.pause(1)
  await scene.pass(430 * SECOND)
  assert.deepEqual(
    scene.statuses(actor).filter((_, i) => i !== 1),
    ['inactive', 'inactive'],
  )
  scene.resume(1)
  await scene.settle()
})

test('L6: a resumed node does not reactivate entities that are silent', async () => {
  const scene = await Scene.begin({ nodes: 2 })
  const actor = await scene.beating(1)
  await scene.pass(2 * MINUTE)
  scene.pause(1)
  actor.stopBeating()
  await scene.pass(8 * MINUTE)
  assert.equal(scene.statuses(actor)[0], 'inactive')
  scene.resume(1)
  for (let i = 0; i < 40; i++) {
    await scene.pass(10 * SECOND)
    assert.equal(scene.statuses(actor)[0], 'inactive')
  }
  scene.expectAll(actor, 'inactive')
  await scene.settle()
})

test('Mass false death, L5: a node suspended for ten minutes keeps its entities active, and their next beats reactivate them on other nodes', async () => {
  const scene = await Scene.begin({ nodes: 2 })
  const actors = [1, 2, 3].map(() => scene.actor())
  for (const actor of actors) {
    await actor.register(1)
    actor.startBeating(1)
  }
  await scene.pass(2 * MINUTE)
  scene.pause(1)
  await scene.pass(10 * MINUTE)
  for (const actor of actors) assert.equal(scene.statuses(actor)[0], 'inactive')
  scene.resume(1)
  await scene.pass(SECOND)
  for (const actor of actors) assert.equal(scene.statuses(actor)[1], 'active')
  await scene.pass(2 * MINUTE)
  for (const actor of actors) scene.expectAll(actor, 'active')
  await scene.settle()
})

test('C5: no entity becomes inactive and no beat is rejected when a clock jumps by an hour in either direction', async () => {
  for (const jumpMs of [HOUR, -HOUR]) {
    const scene = await Scene.begin({ nodes: 3 })
    const actor = await scene.beating(0)
    await scene.pass(2 * MINUTE)
    scene.world.node(0).jumpClock(jumpMs)
    await scene.expectSteady(actor, 'active', 15 * MINUTE, MINUTE)
    scene.world.node(0).correctClock()
    await scene.settle()
  }
})

test('L11: an entity stays active when its clock jumps across the whole skew between two nodes with different clocks', async () => {
  const scene = await Scene.begin({ nodes: 2 })
  scene.world.node(0).machine.stepWall(30 * SECOND)
  scene.world.node(1).machine.stepWall(-30 * SECOND)
  const actor = await scene.beating(0, { offsetMs: 30 * SECOND })
  await scene.pass(5 * MINUTE)
  actor.agent.offsetMs = -30 * SECOND
  actor.startBeating(1)
  await scene.expectSteady(actor, 'active', 10 * MINUTE)
  await scene.settle()
})

test('L2: a beat from before a deregistration does not activate the next registration', async () => {
  const scene = await Scene.begin({ nodes: 2 })
  const actor = await scene.registered(0, { beatForm: 'zynd' })
  await scene.pass(SECOND)
  const at = { node: scene.world.node(0).id, nonce: '' }
  const beats = [0, 1, 2].map((i) => actor.agent.beat(at, scene.world.trueMs() + i * SECOND))
  for (const beat of beats) assert.equal(await actor.sendBeat(0, beat), 'accepted')
  await scene.pass(SECOND)
  await actor.deregister(0)
  await scene.pass(SECOND)
  await actor.register(0)
  for (const beat of beats) assert.notEqual(await actor.sendBeat(0, beat), 'accepted')
  await scene.pass(SECOND)
  scene.expectAll(actor, 'inactive')
  await scene.settle()
})

test('L10: a beat signed for one node is rejected by others', async () => {
  const scene = await Scene.begin({ nodes: 2 })
  const actor = await scene.registered(0)
  await scene.pass(SECOND)
  const beat = actor.agent.beat({ node: scene.world.node(0).id, nonce: 'bm9uY2U=' }, scene.world.trueMs())
  assert.notEqual(await actor.sendBeat(1, beat), 'accepted')
  assert.equal(await actor.sendBeat(0, beat), 'accepted')
  await scene.settle()
})

test('L4: a silent entity on a crashed node becomes inactive at the end of its lease', async () => {
  const scene = await Scene.begin({ nodes: 2 })
  const actor = await scene.beating(1)
  await scene.pass(2 * MINUTE)
  actor.stopBeating()
  await scene.pass(4 * MINUTE + 50 * SECOND)
  scene.crash(1)
  await scene.pass(5 * MINUTE)
  assert.equal(scene.statuses(actor)[0], 'inactive')
  await scene.settle()
})

test('L6: false silences and replayed beats from a malicious member do not make a beating entity inactive', async () => {
  const scene = await Scene.begin({ nodes: 2 })
  const attacker = scene.attacker()
  const actor = await scene.beating(0, { beatForm: 'zynd' })
  await scene.pass(MINUTE)
  for (let i = 0; i < 20; i++) {
    for (const attack of ['falseSilence', 'earlySilence', 'heldBeat', 'beatToOne', 'wrongClock'] as const)
      attacker.attack(attack)
    await scene.pass(10 * SECOND)
    scene.expectAll(actor, 'active')
  }
  attacker.end()
  await scene.settle()
  scene.expectAll(actor, 'active')
})

test('U1, U3: a member that reports all entities as suspect changes no status, and its reports are refuted', async () => {
  const scene = await Scene.begin({ nodes: 3 })
  const attacker = scene.attacker()
  const actors = [await scene.beating(0), await scene.beating(1, { beatForm: 'zynd' })]
  await scene.pass(MINUTE)
  const nodes = [0, 1, 2].map((index) => scene.world.node(index).runtime?.registry ?? assert.fail('the node is down'))
  let reports = 0
  for (const { events } of nodes) events.subscribe({ listener: ({ type }) => void (type === 'suspect' && reports++) })
  for (let i = 0; i < 12; i++) {
    attacker.attack('falseSuspicion')
    await scene.pass(2 * SECOND)
    for (const actor of actors) scene.expectAll(actor, 'active')
    for (const { entities } of nodes)
      assert.deepEqual(
        entities.list({ limit: 9, offset: 0 }).entities.map(({ suspect }) => suspect),
        [false, false],
      )
  }
  assert.ok(reports > 0)
  attacker.end()
  await scene.settle()
})

test('G4: peers accept the messages of a wiped node, whose numbers restart', async () => {
  const scene = await Scene.begin({ nodes: 2 })
  const before = [1, 2, 3].map(() => scene.actor())
  for (const actor of before) {
    await actor.register(1)
    await scene.pass(SECOND)
  }
  scene.wipe(1)
  await scene.pass(5 * SECOND)
  const after = scene.actor()
  assert.equal(await after.register(1), 'ok')
  await scene.pass(SECOND)
  scene.expectAll(after, 'inactive')
  await scene.settle()
})
