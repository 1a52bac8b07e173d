import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock } from '@rollcall/testkit'
import { EndReports, WAITING_MAX } from '../src/tasks/end-reports.ts'

test('R11a: ends wait for a node in a bounded queue, and each is reported once', async () => {
  const clock = new ManualClock()
  const taken = []
  const warnings = []
  let isReachable = false
  const reports = new EndReports(clock, {
    reportEnds: async (ends) => void (isReachable ? taken.push(...ends) : assert.fail('no node answers')),
    warn: (problem) => warnings.push(problem),
  })
  for (let key = 0; key < WAITING_MAX + 2; key++) reports.add({ key, state: 'failed' })
  await clock.advanceAsync(120_000)
  isReachable = true
  await clock.advanceAsync(120_000)
  assert.deepEqual(
    taken.map(({ key }) => key),
    [...Array(WAITING_MAX).keys()],
  )
  assert.ok(taken[0].ago_ms >= 120_000)
  assert.equal(warnings.length, 2)
  assert.match(warnings.join('\n'), /further tasks stay unfinished.*no node takes the ends/s)
})
