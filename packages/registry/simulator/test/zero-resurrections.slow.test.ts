/**
 * T2: deregistered entities never reappear. Entities are deregistered while some nodes are absent. Then the absent nodes return,
 * each node in turn is restored from an old backup, and all recorded gossip, sync messages and native requests are replayed.
 * Requests in Zynd's forms are not replayed: they contain no time, so a replay is a valid new operation.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Archive, Replayer } from './support/archive.ts'
import { type Actor, Scene, SECOND } from './support/scene.ts'

const MINUTE = 60 * SECOND
const NODES = [0, 1, 2] as const

/** Kinds of absence. Node 0 always stays. */
const ABSENCES = {
  'a node is down': { leave: (scene: Scene) => scene.kill(2), deathAt: 1 },
  'a node is isolated but running': { leave: (scene: Scene) => scene.isolate(2), deathAt: 1 },
  'all other nodes are down': {
    leave: (scene: Scene) => {
      scene.kill(1)
      scene.kill(2)
    },
    deathAt: 0,
  },
  'all other nodes are isolated but running': { leave: (scene: Scene) => scene.isolate(0), deathAt: 0 },
}

const bringBack = (scene: Scene): void => {
  for (const node of scene.world.nodes) if (node.isDown) node.start()
  scene.heal()
}

const populate = async (scene: Scene): Promise<Actor[]> => {
  const developer = scene.world.keys.signer('developer')
  const actors = [
    scene.actor(),
    scene.actor({ developer }),
    scene.actor({ form: 'zynd', beatForm: 'zynd' }),
    scene.actor({ beatForm: 'documented' }),
  ]
  for (const actor of actors) {
    await actor.register(0)
    await scene.pass(SECOND)
    await actor.update(1, { summary: 'forecast' })
    actor.startBeating(2)
    await scene.pass(3 * SECOND)
  }
  return actors
}

for (const [absence, { leave, deathAt }] of Object.entries(ABSENCES)) {
  for (const times of [0.5, 1, 10]) {
    test(`T2: no deregistered entity reappears after ${absence} for ${times} minutes`, async () => {
      const scene = await Scene.begin({ nodes: 3, profile: 'fast', seed: `${absence} ${times}` })
      const archive = new Archive(scene)
      const witness = scene.actor()
      await witness.register(0)
      witness.startBeating(0)
      const actors = await populate(scene)
      const copies = NODES.map((node) => scene.world.node(node).backup())
      leave(scene)
      await scene.pass(SECOND)
      const [first, ...others] = actors
      for (const actor of actors) assert.equal(await actor.deregister(deathAt, 'entity'), 'ok')
      await scene.pass(times * MINUTE)

      // The absent nodes return with their old state.
      bringBack(scene)
      await scene.pass(10 * SECOND)
      for (const actor of actors) scene.expectAll(actor, 'deregistered')

      // Restore each node from an old backup and replay all messages.
      archive.close()
      const replayer = new Replayer(scene, archive)
      replayer.begin()
      await scene.pass(3 * SECOND)
      const old = scene.world.ledger.requests.filter(
        ({ id, operation }) => operation.form === 'native' && id !== witness.id,
      )
      for (const node of NODES) {
        scene.kill(node)
        scene.world.node(node).restore(copies[node] ?? assert.fail())
        scene.start(node)
        await replayer.replayAll()
        await scene.pass(10 * SECOND)
        for (const answer of await replayer.submitAll(old)) assert.doesNotMatch(answer, / ok$/)
        for (const actor of actors) scene.expectAll(actor, 'deregistered')
      }
      assert.ok(replayer.sent > 300, `only ${replayer.sent} messages replayed`)

      // Only a new registration restores an entity, and replayed deregistrations do not end it.
      assert.equal(await first?.register(1), 'ok')
      first?.startBeating(1)
      await scene.pass(5 * SECOND)
      await replayer.replayAll()
      for (const answer of await replayer.submitAll(old)) assert.doesNotMatch(answer, / ok$/)
      await scene.pass(10 * SECOND)
      if (first !== undefined) scene.expectAll(first, 'active')
      for (const actor of others) scene.expectAll(actor, 'deregistered')
      replayer.end()
      await scene.settle()
      scene.expectAll(witness, 'active')
    })
  }
}
