/** Scenarios for registrations and deregistrations. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { claimsOf } from '@rollcall/core'
import { MINUTE, Scene, SECOND } from './support/scene.ts'

/** Nodes forget members after twenty minutes. */
const SHORT = { settings: { forgetMs: 20 * MINUTE } }

test('M1: a registration on a node that has not received the deregistration is kept', async () => {
  const scene = await Scene.begin({ nodes: 2 })
  const actor = await scene.registered(0)
  scene.cut([0], [1])
  await actor.deregister(0)
  await scene.pass(4 * MINUTE)
  scene.wipe(1)
  await scene.pass(5 * SECOND)
  scene.heal()
  await scene.pass(MINUTE)
  assert.equal(await actor.register(1), 'ok')
  await scene.settle()
  scene.expectAll(actor, 'inactive')
})

test('M1: a registration on one side of a partition supersedes an earlier deregistration on the other', async () => {
  const scene = await Scene.begin({ nodes: 2 })
  const actor = scene.actor()
  scene.cut([0], [1])
  await actor.register(0)
  await actor.deregister(0)
  await scene.pass(4 * MINUTE)
  assert.equal(await actor.register(1), 'ok')
  await scene.settle()
  scene.expectAll(actor, 'inactive')
})

test('M1: the latest of several registrations and deregistrations on two sides of a partition wins', async () => {
  const scene = await Scene.begin({ nodes: 2 })
  const actor = await scene.registered(0)
  await actor.deregister(0)
  await scene.pass(MINUTE)
  scene.cut([0], [1])
  await actor.register(0)
  await scene.pass(MINUTE)
  await actor.deregister(0)
  await scene.pass(3 * MINUTE)
  assert.equal(await actor.register(1), 'ok')
  await scene.settle()
  scene.expectAll(actor, 'inactive')
})

test('M1: a deregistration on a node with an outdated registration also ends the later registration', async () => {
  const scene = await Scene.begin({ nodes: 2 })
  const actor = await scene.registered(0)
  await scene.pass(MINUTE)
  scene.cut([0], [1])
  await actor.deregister(1)
  await scene.pass(3 * MINUTE)
  await actor.register(1)
  await scene.pass(3 * MINUTE)
  assert.equal(await actor.deregister(0), 'ok')
  await scene.settle()
  scene.expectAll(actor, 'deregistered')
})

test('T2: neither an update nor an expired lease replaces a tombstone', async () => {
  const scene = await Scene.begin({ nodes: 2, ...SHORT })
  const [updated, beating] = [scene.actor(), scene.actor()]
  for (const actor of [updated, beating]) {
    await actor.register(0)
    await actor.beat(1)
  }
  await scene.pass(MINUTE)
  scene.cut([0], [1])
  for (const actor of [updated, beating]) await actor.deregister(0)
  await scene.pass(25 * MINUTE)
  assert.equal(scene.entry(0, updated)?.kind, 'tombstone')
  // On the other side, one entity is updated and the lease of the other has expired, so both entries have changed.
  assert.equal(await updated.update(1, { summary: 'later' }), 'ok')
  await scene.settle()
  scene.expectAll(updated, 'deregistered')
  scene.expectAll(beating, 'deregistered')
})

test('T2: a replayed registration message does not replace a tombstone', async () => {
  const scene = await Scene.begin({ nodes: 2, ...SHORT })
  const attacker = scene.attacker()
  const actor = await scene.registered(0)
  await scene.pass(MINUTE)
  await actor.deregister(1)
  await scene.pass(25 * MINUTE)
  assert.equal(scene.entry(0, actor)?.kind, 'tombstone')
  for (let i = 0; i < 40; i++) {
    attacker.attack('replay')
    attacker.attack('replayInSync')
    await scene.pass(SECOND)
  }
  scene.expectAll(actor, 'deregistered')
  attacker.end()
  await scene.settle()
})

test('T2: an entity that sends beats on the other side of a partition stays deregistered', async () => {
  const scene = await Scene.begin({ nodes: 2, ...SHORT })
  const actor = await scene.registered(0)
  actor.startBeating(1)
  await scene.pass(MINUTE)
  scene.cut([0], [1])
  await actor.deregister(0)
  await scene.pass(25 * MINUTE)
  assert.deepEqual(scene.statuses(actor), ['deregistered', 'active'])
  await scene.settle()
  scene.expectAll(actor, 'deregistered')
  // The retention has ended meanwhile (T3).
  assert.equal(await actor.beat(1), 'not_found')
})

test('T2: a node restored from a backup removes entities that were deregistered meanwhile', async () => {
  const scene = await Scene.begin({ nodes: 3, ...SHORT })
  const actor = await scene.registered(0)
  await scene.pass(MINUTE)
  const copy = scene.world.node(1).backup()
  await actor.deregister(0)
  await scene.pass(12 * MINUTE)
  assert.equal(scene.entry(0, actor)?.kind, 'tombstone')
  scene.crash(1)
  scene.world.node(1).restore(copy)
  scene.start(1)
  await scene.pass(MINUTE)
  scene.expectAll(actor, 'deregistered')
  await scene.settle()
})

test('T2: a new node that syncs first with an outdated node does not resurrect entities', async () => {
  const scene = await Scene.begin({ nodes: 4, late: [3], ...SHORT })
  const actor = await scene.registered(0)
  await scene.pass(MINUTE)
  scene.isolate(2)
  await actor.deregister(0)
  await scene.pass(25 * MINUTE)
  assert.equal(scene.entry(0, actor)?.kind, 'tombstone')
  scene.heal()
  scene.cut([2], [0, 1])
  scene.cut([3], [0, 1])
  scene.start(3)
  await scene.pass(2 * MINUTE)
  assert.equal(scene.entry(3, actor)?.kind, 'record')
  await scene.settle()
  scene.expectAll(actor, 'deregistered')
})

test('T2: a deregistration on an isolated node reaches nodes that it has forgotten', async () => {
  const scene = await Scene.begin({ nodes: 3, ...SHORT })
  const actor = await scene.registered(2)
  await scene.pass(MINUTE)
  scene.isolate(1)
  await scene.pass(5 * MINUTE)
  await actor.deregister(1)
  await scene.pass(31 * MINUTE)
  assert.equal(scene.entry(1, actor)?.kind, 'tombstone')
  await scene.settle()
  scene.expectAll(actor, 'deregistered')
})

test('T2: deregistrations on one side of a partition do not affect registrations on the other', async () => {
  const scene = await Scene.begin({ nodes: 2, ...SHORT })
  scene.cut([0], [1])
  const [beating, deregistered] = [scene.actor(), scene.actor()]
  await beating.register(0)
  await deregistered.register(1)
  await scene.pass(MINUTE)
  await deregistered.deregister(1)
  await scene.pass(35 * MINUTE)
  assert.equal(scene.entry(1, deregistered)?.kind, 'tombstone')
  await scene.settle()
  scene.expectAll(beating, 'inactive')
  scene.expectAll(deregistered, 'deregistered')
})

test('I3: a node accepts a deregistration by the developer even without the record of the entity', async () => {
  const scene = await Scene.begin({ nodes: 2 })
  scene.cut([0], [1])
  const developer = scene.world.keys.signer('developer')
  const actor = await scene.registered(0, { developer })
  await scene.pass(SECOND)
  assert.equal(await actor.update(0, { summary: 'changed', tags: ['one'] }, 'developer'), 'ok')
  await scene.pass(SECOND)
  assert.equal(await actor.update(0, { summary: 'again' }), 'ok')
  await scene.pass(SECOND)
  const other = scene.actor({ developer, form: 'zynd', beatForm: 'zynd' })
  await other.register(0)
  assert.equal(await other.update(0, { category: 'data' }), 'ok')
  assert.equal(await actor.deregister(0, 'developer'), 'ok')
  scene.heal()
  await scene.pass(MINUTE)
  scene.expectAll(actor, 'deregistered')
  scene.expectAll(other, 'inactive')
  await scene.settle()
})

test('Zombies: an old native request has no effect on any node', async () => {
  const scene = await Scene.begin({ nodes: 2 })
  const actor = scene.actor()
  const registration = actor.agent.registration(scene.world.trueMs(), {})
  assert.equal(await actor.submit(0, registration), 'ok')
  await scene.pass(MINUTE)
  const deregistration = actor.agent.deregistration(scene.world.trueMs())
  assert.equal(await actor.submit(0, deregistration), 'ok')
  await scene.pass(3 * MINUTE)
  for (const node of [0, 1]) assert.equal(await actor.submit(node, registration), 'rejected')
  assert.equal(await actor.register(1), 'ok')
  await scene.pass(MINUTE)
  for (const node of [0, 1]) assert.equal(await actor.submit(node, deregistration), 'rejected')
  await scene.settle()
  scene.expectAll(actor, 'inactive')
})

test('M5: an owner with a clock fifty seconds behind can register and update immediately', async () => {
  const scene = await Scene.begin({ nodes: 2 })
  const actor = scene.actor({ offsetMs: -50 * SECOND })
  assert.equal(await actor.register(0), 'ok')
  await scene.pass(20 * SECOND)
  assert.equal(await actor.update(1, { summary: 'later' }), 'ok')
  await scene.settle()
})

test('N4: a name claimed on both sides of a partition belongs to the earlier claim, then to the other', async () => {
  const scene = await Scene.begin({ nodes: 2 })
  const developer = scene.world.keys.signer('developer')
  const [first, second] = [scene.actor({ developer }), scene.actor({ developer })]
  scene.cut([0], [1])
  const registration = (actor: typeof first): ReturnType<typeof first.agent.registration> =>
    actor.agent.registration(scene.world.trueMs(), { name: 'weather' })
  assert.equal(await first.submit(0, registration(first)), 'ok')
  await scene.pass(MINUTE)
  assert.equal(await second.submit(1, registration(second)), 'ok')
  scene.heal()
  await scene.pass(2 * MINUTE)
  const holders = (): (string | undefined)[] =>
    scene.world.nodes.map(({ runtime }) => {
      const state = runtime?.inside.state
      const [name] = claimsOf(state?.entities.get(second.id)?.entry)
      return name && state?.claims.holder(name.key)
    })
  assert.deepEqual(holders(), [first.id, first.id])
  assert.equal(await second.update(1, { summary: 'still works' }), 'ok')
  await first.deregister(1)
  await scene.pass(MINUTE)
  assert.deepEqual(holders(), [second.id, second.id])
  await scene.settle()
})
