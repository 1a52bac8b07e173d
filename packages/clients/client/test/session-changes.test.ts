/** Entities that join and leave a running session. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Action } from '../src/session/states.ts'
import { entity, Rig, sentIn } from './session-kit.ts'

const [first, second] = [entity(1), entity(2)]
const frames = (actions: readonly Action[]): string[] =>
  sentIn(actions).map(({ type, entity_id: id, entities }) =>
    `${type} ${id ?? entities}`.replace(first.id, 'first').replace(second.id, 'second'),
  )

test('an entity joins with a hello, and no frame overtakes its welcome', () => {
  const rig = new Rig().connected()
  const change = (one: typeof first, goodbye?: 'check_failed'): string[] =>
    frames(rig.feed({ kind: 'change', changes: [{ entity: one, goodbye }] }))
  assert.deepEqual(change(second), ['hello second'])
  assert.deepEqual(change(first, 'check_failed'), [])
  assert.deepEqual(frames(rig.welcome()), ['heartbeat second', 'goodbye first'])
  rig.ackAll()
  assert.deepEqual(frames(rig.pass(30_000)), ['heartbeat second'])
  assert.deepEqual(change(second, 'check_failed'), ['goodbye second'])
  rig.ackAll()
  assert.equal(rig.machine.stateName, 'stopped')
})

test('a goodbye that was not acknowledged goes to the next node, with its reason', () => {
  const rig = new Rig(undefined, [first, second]).connected()
  rig.feed({ kind: 'change', changes: [{ entity: second, goodbye: 'check_failed' }] })
  rig.feed({ kind: 'lost', code: 0, reason: '' })
  rig.pass(1_000)
  rig.challenge()
  const actions = rig.welcome({ goodbye_reasons: ['check_failed'] })
  assert.deepEqual(frames(actions), ['heartbeat first', 'goodbye second'])
  assert.equal(sentIn(actions)[1]?.reason, 'check_failed')
})
