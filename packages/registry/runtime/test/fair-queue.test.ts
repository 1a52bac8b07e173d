import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type NodeId, nodeIdOf } from '@rollcall/protocol'
import { ManualClock } from '@rollcall/testkit'
import { FairQueue } from '../src/engine/fair-queue.ts'

const peerOf = (name: string): NodeId => nodeIdOf(new Uint8Array(32).fill(name.charCodeAt(0)))

/** Runs one timer per millisecond, like an event loop whose iterations take a millisecond. */
class SlowRounds extends ManualClock {
  override schedule(delayMs: number, fn: () => void): () => void {
    assert.equal(delayMs, 0, 'work items run in the next iteration')
    return super.schedule(1, fn)
  }
}

test('S2: waiting work items run in order, one per event-loop iteration', async () => {
  const clock = new SlowRounds()
  const queue = new FairQueue(clock)
  const done: string[] = []
  const work = async (name: string, pieces: number): Promise<void> => {
    for (let piece = 1; piece <= pieces; piece++) {
      await queue.next(peerOf(name))
      done.push(`${name}${piece} at ${clock.monotonicMs()}`)
    }
  }
  const all = Promise.all([work('a', 3), work('b', 1), work('c', 2)])
  await clock.advanceAsync(10)
  await all
  assert.deepEqual(done, ['a1 at 1', 'b1 at 2', 'c1 at 3', 'a2 at 4', 'c2 at 5', 'a3 at 6'])
})

test('G7: a hundred work items of one peer delay the first of another by one iteration', async () => {
  const clock = new SlowRounds()
  const queue = new FairQueue(clock)
  const flood = Array.from({ length: 100 }, () => queue.next(peerOf('a')))
  const other = queue.next(peerOf('b')).then(() => clock.monotonicMs())
  await clock.advanceAsync(200)
  await Promise.all(flood)
  assert.equal(await other, 2)
})

test('S2: an empty queue resumes with the next work item', async () => {
  const clock = new SlowRounds()
  const queue = new FairQueue(clock)
  for (const atMs of [5, 10]) {
    const next = queue.next(peerOf('a'))
    await clock.advanceAsync(5)
    await next
    assert.equal(clock.monotonicMs(), atMs)
    assert.equal(clock.pending, 0)
  }
})
