import assert from 'node:assert/strict'
import { test } from 'node:test'
import { check } from './checkers.ts'
import type { Happening, Kill, Reading, Shown, Write } from './history.ts'
import { summarize } from './summary.ts'

/** A write of the entity `a` at n1. Its number is also its time in seconds. */
const write = (number: number, action: Write['action'], more: Partial<Write> = {}): Write => ({
  type: 'write',
  number,
  action,
  id: 'a',
  node: 'n1',
  startMs: number * 1_000,
  endMs: number * 1_000 + 10,
  outcome: 'acknowledged',
  ...more,
})

const update = (number: number, registration: number): Write =>
  write(number, 'update', { field: 'summary', registration })

const shown = (registration: number, summary = registration): Shown => ({
  registration,
  summary,
  category: registration,
})

const reading = (node: string, seconds: number, a?: Shown, more: Partial<Reading> = {}): Reading => ({
  type: 'reading',
  node,
  startMs: seconds * 1_000,
  endMs: seconds * 1_000 + 10,
  healthy: false,
  digest: 'same',
  active: 0,
  entities: a === undefined ? {} : { a },
  ...more,
})

const kill = (node: string, seconds: number, keptUntilSeconds?: number): Kill => ({
  type: 'kill',
  node,
  atMs: seconds * 1_000,
  ...(keptUntilSeconds === undefined ? {} : { keptUntilMs: keptUntilSeconds * 1_000 }),
})

const endWith = (...readings: Reading[]): Happening[] => [...readings, { type: 'end', nodes: ['n1', 'n2'], readings }]
const end = (a?: Shown): Happening[] => endWith(reading('n1', 100, a), reading('n2', 100, a))

const failing = (...history: Happening[]): string[] => Object.keys(check(history))

const REGISTERED = write(1, 'register')

test('a history in which every write arrives has no violation', () => {
  const writes = [REGISTERED, update(2, 1), write(3, 'deregister'), write(4, 'register'), update(5, 4)]
  assert.deepEqual(failing(...writes, ...end(shown(4, 5))), [])
  assert.deepEqual(failing(...writes, write(6, 'deregister'), ...end()), [])
})

test('a missing registration or update is a lost write', () => {
  assert.deepEqual(failing(REGISTERED, ...end()), ['lost write'])
  assert.deepEqual(failing(REGISTERED, update(2, 1), ...end(shown(1))), ['lost write'])
  assert.deepEqual(failing(REGISTERED, write(2, 'register'), ...end(shown(1))), ['lost write'])
  assert.deepEqual(failing(REGISTERED, write(2, 'deregister', { outcome: 'refused' }), ...end()), ['lost write'])
})

test('a write with an unknown outcome may take effect or not', () => {
  const unknown = write(2, 'deregister', { outcome: 'unknown' })
  assert.deepEqual(failing(REGISTERED, unknown, ...end()), [])
  assert.deepEqual(failing(REGISTERED, unknown, ...end(shown(1))), [])
})

test('an update may be lost only if its node knew an earlier registration', () => {
  const again = [REGISTERED, write(2, 'deregister'), write(3, 'register')]
  const stale = summarize([...again, update(4, 1), ...end(shown(3))])
  assert.deepEqual([stale.violations, stale.allowedLosses], [{}, { 'update of a replaced registration': 1 }])
  assert.deepEqual(failing(...again, update(4, 3), ...end(shown(3))), ['lost write'])
})

test('a write may be lost only if its only copy was erased', () => {
  const erased = summarize([REGISTERED, reading('n2', 2), kill('n1', 3, 0), ...end()])
  assert.deepEqual([erased.violations, erased.allowedLosses], [{}, { 'only copy erased': 1 }])
  const cases: Record<string, Happening[]> = {
    'the store was kept': [kill('n1', 3)],
    'another store was erased': [kill('n2', 3, 0)],
    'the backup has the write': [kill('n1', 3, 2)],
    'another node had a copy': [reading('n2', 2, shown(1)), kill('n1', 3, 0)],
    'the node had lost it before': [reading('n1', 2), kill('n1', 3, 0)],
  }
  for (const [name, between] of Object.entries(cases)) {
    assert.deepEqual(failing(REGISTERED, ...between, ...end()), ['lost write'], name)
  }
  assert.deepEqual(failing(kill('n1', 0.5, 0), REGISTERED, ...end()), ['lost write'])
})

test('an entity that outlives its deregistration is a resurrection, unless the only copy of that was erased', () => {
  const deregistered = [REGISTERED, reading('n2', 1.5, shown(1)), write(2, 'deregister')]
  assert.deepEqual(failing(...deregistered, ...end(shown(1))), ['resurrection'])
  assert.deepEqual(failing(...deregistered, kill('n1', 4, 0), ...end(shown(1))), [])
  const copied = [...deregistered, reading('n2', 3), kill('n1', 4, 0), kill('n2', 5, 0)]
  assert.deepEqual(failing(...copied, ...end(shown(1))), ['resurrection'])
})

test('an entity that returns for a moment is a resurrection, except from an old backup', () => {
  const gone = [REGISTERED, reading('n2', 1.5, shown(1)), write(2, 'deregister'), reading('n2', 3)]
  const back = [reading('n2', 20, shown(1)), ...end()]
  assert.deepEqual(failing(...gone, ...back), ['resurrection'])
  assert.deepEqual(failing(...gone, kill('n2', 10), ...back), ['resurrection'])
  assert.deepEqual(failing(...gone, kill('n2', 10, 1.8), ...back), [])
})

test('nodes that differ or do not answer at the end are unequal', () => {
  for (const other of [{ digest: 'other' }, { active: 1 }, { entities: { a: shown(1) } }]) {
    assert.deepEqual(failing(...endWith(reading('n1', 9), reading('n2', 9, undefined, other))), ['unequal nodes'])
  }
  assert.deepEqual(failing(...endWith(reading('n1', 9))), ['unequal nodes'])
  assert.deepEqual(failing(REGISTERED), ['unequal nodes'])
})

test('a process that ends by itself is a crash', () => {
  assert.deepEqual(failing({ type: 'crash', node: 'n1', cause: 'ended with 1', atMs: 5 }, ...end()), ['crash'])
})

test('a healthy node may lack a write for 30 s and no longer', () => {
  const healthy = (seconds: number, a?: Shown): Reading => reading('n2', seconds, a, { healthy: true })
  assert.deepEqual(failing(REGISTERED, healthy(30), reading('n2', 50), ...end(shown(1))), [])
  assert.deepEqual(failing(REGISTERED, healthy(32), ...end(shown(1))), ['healthy but behind'])
  assert.deepEqual(failing(REGISTERED, write(2, 'deregister'), healthy(33, shown(1)), ...end()), ['healthy but behind'])
  // Neither a later deregistration nor a later loss of the only copy excuses the report.
  assert.deepEqual(failing(REGISTERED, healthy(32), write(40, 'deregister'), ...end()), ['healthy but behind'])
  assert.deepEqual(failing(REGISTERED, healthy(32), kill('n1', 40, 0), ...end()), ['healthy but behind'])
  assert.deepEqual(failing(REGISTERED, kill('n1', 3, 0), healthy(32), ...end()), [])
})

test('a refused write that a node shows is reported', () => {
  const refused = write(2, 'update', { field: 'summary', outcome: 'refused', error: 'stale_write' })
  assert.deepEqual(failing(REGISTERED, refused, ...end(shown(1, 2))), ['refused but applied'])
})

test('surfaces that disagree, a name at a stranger and a stopped program are violations', () => {
  const comparison = { type: 'comparison', node: 'n1', name: 'shop', atMs: 0, state: 'down', disagreements: [] }
  const found = (...more) => Object.keys(check([...more, ...end()]))
  assert.deepEqual(found(comparison, { ...comparison, holder: 'a', owner: 'a' }), [])
  assert.deepEqual(found({ ...comparison, disagreements: ['dns says more'] }), ['surfaces disagree'])
  assert.deepEqual(found({ ...comparison, holder: 'b', owner: 'a' }), ['name taken'])
  assert.deepEqual(found({ type: 'stopped', program: 'east', cause: 'ended with 4', atMs: 0 }), ['program stopped'])
})
