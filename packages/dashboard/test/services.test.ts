import assert from 'node:assert/strict'
import { test } from 'node:test'
import { daysOf, dayTone } from '../src/app/days.ts'
import { conditionOf, conditionText, toneOf } from '../src/app/service-words.ts'
import { eventText } from '../src/app/words.ts'
import { entity } from './support/entity.ts'

test('a sign-off has other words and another tone than each kind of failure', () => {
  for (const [change, expected] of [
    [{}, 'healthy alive'],
    [{ suspect: true }, 'suspect silent'],
    [{ status: 'inactive', inactive_reason: 'silence' }, 'crashed gone'],
    [{ status: 'inactive', inactive_reason: 'check_failed' }, 'check failed gone'],
    [{ status: 'inactive', inactive_reason: 'exited' }, 'exited gone'],
    [{ status: 'inactive', inactive_reason: 'goodbye' }, 'stopped stopped'],
  ] as const) {
    const condition = conditionOf(entity(change))
    assert.equal(`${conditionText(condition)} ${toneOf(condition)}`, expected)
  }
  assert.equal(eventText({ type: 'inactive', reason: 'goodbye', goodbye_reason: 'check_failed' }), 'failed its check')
})

test('periods are divided at midnight, and unknown time colors no day', () => {
  const at = (day: number, hour: number, minute = 0): string => new Date(2026, 0, day, hour, minute).toISOString()
  const periods = [
    { from: at(1, 0), to: at(2, 12), state: 'unknown' },
    { from: at(2, 12), to: at(3, 23, 59), state: 'healthy' },
    { from: at(3, 23, 59), to: at(4, 2), state: 'failed' },
    { from: at(4, 2), to: at(5, 1), state: 'healthy' },
    { from: at(5, 1), to: at(5, 2), state: 'stopped' },
  ]
  const days = daysOf(periods, Date.parse(at(5, 2)), 5)
  assert.deepEqual(days.map(dayTone), ['unknown', 'alive', 'silent', 'gone', 'stopped'])
  assert.deepEqual(
    days.map(({ failedMs }) => failedMs / 60_000),
    [0, 0, 1, 120, 0],
  )
})
