import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Transition } from '@rollcall/core'
import { RecentTransitions } from '../src/api/recent-transitions.ts'
import { Agent } from './support/agent.ts'

const { id } = new Agent(1)
const transition = (atMs: number, kind: Transition['kind'] = 'active'): Transition => {
  return {
    kind,
    id,
    name: `at ${atMs}`,
    from: 'inactive',
    to: 'active',
    reason: 'beat',
    homeNode: undefined,
    atMs,
    changedAtMs: atMs - 1,
  }
}
const timesOf = (found: readonly Transition[]): number[] => found.map(({ atMs }) => atMs)

test('transitions are found by entity, kind and time, newest first', () => {
  const recent = new RecentTransitions(10, 3)
  for (const atMs of [1, 2, 3, 4]) recent.add(transition(atMs, atMs === 3 ? 'registered' : 'active'))
  assert.deepEqual(recent.find({ limit: 2 }), [transition(4), transition(3, 'registered')])
  assert.deepEqual(timesOf(recent.find({ kinds: new Set(['active']), sinceMs: 2, limit: 10 })), [4, 2])
  assert.deepEqual(recent.find({ ids: new Set([new Agent(2).id]), limit: 10 }), [])
})

test('the oldest transitions are removed, a page at a time', () => {
  const recent = new RecentTransitions(4, 2)
  const oldest = Array.from({ length: 7 }, (_, at) => recent.add(transition(at)))
  assert.deepEqual(oldest.slice(5), [undefined, 2])
  assert.deepEqual(timesOf(recent.find({ limit: 10 })), [6, 5, 4, 3, 2])
})

test('earlier transitions stand behind the others, as far as there is room', () => {
  const [recent, earlier] = [new RecentTransitions(4, 2), new RecentTransitions(4, 2)]
  for (const atMs of [6, 7, 8]) recent.add(transition(atMs))
  for (const atMs of [1, 2, 3, 4, 5]) earlier.add(transition(atMs))
  assert.equal(recent.prepend(earlier), 3)
  assert.deepEqual(timesOf(recent.find({ limit: 10 })), [8, 7, 6, 5, 4, 3])
})

test('a page that is not full takes no room from older transitions', () => {
  const [recent, earlier] = [new RecentTransitions(6, 3), new RecentTransitions(6, 3)]
  recent.add(transition(8))
  for (const atMs of [1, 2, 3, 4, 5, 6, 7]) earlier.add(transition(atMs))
  recent.prepend(earlier)
  assert.deepEqual(timesOf(recent.find({ limit: 6 })), [8, 7, 6, 5, 4, 3])
})
