import assert from 'node:assert/strict'
import { test } from 'node:test'
import { timelineLine, timelineOf } from '../src/words/timeline.ts'

const today = (time: string): string => new Date(`2026-12-18T${time}:00`).toISOString()
const at = (time: string, type: string, reason = 'owner') => ({ at: time, type, reason })

const linesOf = (transitions: Parameters<typeof timelineOf>[0]): readonly string[] =>
  timelineOf(transitions).map((entry) => timelineLine(entry, Date.parse(today('12:00'))))

test('an outage is one line with start, end, duration and reason', () => {
  assert.deepEqual(
    linesOf([
      at(today('01:58'), 'registered'),
      at(today('02:00'), 'active', 'beat'),
      at(today('02:10'), 'inactive', 'silence'),
      at(today('02:11'), 'updated'),
      at(today('02:34'), 'active', 'beat'),
      at(today('11:00'), 'inactive', 'goodbye'),
    ]),
    ['registered 01:58', 'active 02:00', 'down 02:10 to 02:34 (24 min): silence', 'stopped since 11:00 (60 min)'],
  )
})

test('a goodbye is an outage only if it names a failure', () => {
  const goodbye = (why) => linesOf([{ ...at(today('11:00'), 'inactive', 'goodbye'), goodbye_reason: why }])
  assert.deepEqual(['stopped', 'check_failed', 'exited'].flatMap(goodbye), [
    'stopped since 11:00 (60 min)',
    'down since 11:00 (60 min): check failed',
    'down since 11:00 (60 min): exited',
  ])
})

test('a deregistration ends an outage, and other days are named', () => {
  const yesterday = new Date('2026-12-17T23:50:00').toISOString()
  assert.deepEqual(linesOf([at(yesterday, 'inactive', 'silence'), at(today('00:10'), 'deregistered')]), [
    'down Dec 17 23:50 to 00:10 (20 min): silence',
    'deregistered 00:10',
  ])
})
