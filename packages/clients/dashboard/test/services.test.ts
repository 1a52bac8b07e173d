import assert from 'node:assert/strict'
import { test } from 'node:test'
import { daysOf, dayTone } from '../src/app/days.ts'
import { listQuery } from '../src/app/service-query.ts'
import { countText, ownersLabels, servicesHeadline, toneOf } from '../src/app/service-words.ts'
import { eventText } from '../src/app/words.ts'

test('only failures are red, and only healthy is green', () => {
  const states = ['healthy', 'down', 'failed', 'degraded', 'suspect', 'unknown', 'not_checked', 'stopped', 'starting']
  assert.equal(states.map(toneOf).join(' '), 'alive gone gone silent silent waiting waiting stopped stopped')
  assert.equal(eventText({ type: 'inactive', reason: 'goodbye', goodbye_reason: 'check_failed' }), 'failed its check')
})

test('the headline counts stopped and unchecked services only if there are no others', () => {
  const textOf = (states: Record<string, number>): string =>
    servicesHeadline(states)
      .map(({ text }) => text)
      .join(' ')
  const calm = { not_checked: 1, stopped: 2, idle: 3 }
  assert.equal(
    textOf({ ...calm, down: 1, unknown: 2, healthy: 1_200 }),
    '1 service is down, 2 are unknown, 1,200 are healthy.',
  )
  assert.equal(textOf(calm), '1 service is not checked, 5 are stopped.')
  assert.equal(textOf({}), 'No services yet.')
})

test('starting instances stand beside the count, and unobserved ones are not counted as unhealthy', () => {
  const textOf = (state: string, counts: object): string =>
    countText({ state, counts: { total: 0, healthy: 0, not_checked: 0, unknown: 0, starting: 0, ...counts } })
  assert.equal(textOf('degraded', { total: 4, healthy: 3, starting: 1 }), '3 of 4 healthy, 1 starting')
  assert.equal(textOf('unknown', { total: 2, unknown: 2 }), '2 of 2 unknown')
  assert.equal(textOf('stopped', {}), 'none running')
})

test('the list asks for what reads every service only if its URL does', () => {
  const asked = (query: string): string => `${listQuery(new URLSearchParams(query))}`
  assert.equal(asked(''), 'sort=worst&limit=50&offset=0&idle=false')
  assert.equal(asked('q=pay&page=2&state=down'), 'sort=worst&limit=50&offset=50&q=pay&state=down')
  assert.match(asked('version=1.0'), /overview=true&version=1\.0$/)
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

test('an instance shows the labels of its owner, and none that its watcher keeps for itself', () => {
  const labels = { 'rollcall.watch': 'a1', 'rollcall.id': 'web-1', env: 'prod' }
  assert.deepEqual(ownersLabels({ labels }), [['env', 'prod']])
})

test('the feed says when the calls of an instance begin and cease to fail', () => {
  assert.deepEqual(
    ['failing', 'readmitted', 'recovered', undefined].map((calls) => eventText({ type: 'updated', calls })),
    ['is failing its calls', 'gets calls again', 'has recovered from failing calls', 'was updated'],
  )
})
