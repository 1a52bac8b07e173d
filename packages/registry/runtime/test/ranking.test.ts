import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Ranking } from '../src/catalog/ranking.ts'

const registryOf = (size, stateOf = () => 'healthy') => {
  const clock = { nowMs: 0, monotonicMs: () => clock.nowMs, schedule: (_, work) => queueMicrotask(work) }
  const heads = Array.from({ length: 1_000 }, (_, at) => ({ kind: 'service', id: `${at}`, name: `service-${at}` }))
  const services = { all: () => heads, get: (id) => heads[id], implied: { all: () => [] } }
  const state = { entities: { size }, services }
  let readings = 0
  const ranking = new Ranking(state, clock, () => ({ is: ++readings && stateOf(), isIdle: false }))
  /** Returns how many services the work has read. */
  const readBy = async (work) => {
    const before = readings
    await work()
    // The clock yields by microtasks, so all work is done at the next turn.
    await new Promise(setImmediate)
    return readings - before
  }
  const page = () => readBy(() => ranking.page({ order: 'worst', offset: 0, limit: 50 }))
  return { clock, heads, ranking, page, tick: () => readBy(() => ranking.prepare()) }
}

test('a large registry ranks its services ahead of a request, but not during a burst of changes', async () => {
  const { heads, ranking, page, tick } = registryOf(20_000)
  assert.deepEqual([await tick(), await tick(), await page()], [0, 1_000, 0])
  for (const head of heads) ranking.touch(head)
  assert.deepEqual([await tick(), await tick(), await page()], [0, 1_000, 0])
})

test('it looks at stopped services again from time to time, because they become idle without an event', async () => {
  const { clock, tick } = registryOf(20_000, () => 'stopped')
  assert.deepEqual([await tick(), await tick(), await tick()], [0, 1_000, 0])
  clock.nowMs += 3_600_000
  assert.deepEqual([await tick(), await tick()], [1_000, 0])
})

test('an error ahead of time reaches the next request', async () => {
  const { page, tick } = registryOf(20_000, () => assert.fail('broken'))
  assert.deepEqual([await tick(), await tick(), await tick()], [0, 1, 0])
  await assert.rejects(page(), /broken/)
})

test('a small one waits for the request', async () => {
  const { page, tick } = registryOf(1_000)
  assert.deepEqual([await tick(), await tick(), await page()], [0, 0, 1_000])
})
