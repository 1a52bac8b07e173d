/** A start, a planned stop and a failure are told apart. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Standing } from '../src/loop/standing.ts'
import { Lives } from '../src/sources/docker/lives.ts'

const event = (Action, Attributes = {}) => `${JSON.stringify({ Action, Actor: { ID: 'c', Attributes } })}\n`
const [start, oom] = [event('start'), event('oom')]
const kill = (signal) => event('kill', { signal })
const die = (exitCode) => event('die', { exitCode })

test('the events of a container tell a planned stop from a crash, whatever its exit code', () => {
  for (const [what, events, end, down] of [
    ['docker stop of a slow program', [kill('15'), kill('9'), die('137')], 'stopped'],
    ['docker stop of one that ends with an error', [kill('15'), die('1')], 'stopped'],
    ['its own end', [die('0')], 'stopped'],
    ['a crash', [die('3')], 'crashed', 'the container exited with code 3'],
    ['a crash after a reload', [kill('1'), die('3')], 'crashed', 'the container exited with code 3'],
    ['a crash after a restart', [kill('15'), die('0'), start, die('3')], 'crashed', 'the container exited with code 3'],
    ['docker kill', [kill('9'), die('137')], 'crashed', 'the container exited with code 137'],
    ['no memory', [oom, die('137')], 'crashed', 'the container ran out of memory'],
    ['a kill before the watcher started', [], 'unseen', 'the container exited with code 137'],
  ]) {
    const lives = new Lives()
    // The stream ends its parts anywhere.
    for (const part of events.join('').match(/.{1,7}/gs) ?? []) lives.onEvents(part, 1)
    const life = lives.of({ Id: 'c', State: 'exited', Status: 'Exited (137) 2 seconds ago' }, 2)
    assert.deepEqual([life.end, life.down], [end, down], what)
  }
})

test('an old signal excuses no crash, and a container that is restarted after one has no time to start', () => {
  const lives = new Lives()
  lives.onEvents(kill('3'), 0)
  lives.onEvents(die('1'), 86_400_000)
  assert.equal(lives.of({ Id: 'c', State: 'exited' }, 86_400_000).end, 'crashed')
  const restarted = (events) => {
    lives.onEvents(events, 86_400_000)
    return lives.of({ Id: 'c', State: 'running' }, 86_400_000).startPeriodMs
  }
  assert.deepEqual([restarted(start), restarted(kill('15') + die('1') + start)], [0, undefined])
})

test('a new program is starting, unless it replaces one that has failed', () => {
  let target = { address: 'a' }
  const standing = new Standing(target)
  const check = (isUp) => {
    standing.onResult(target, isUp)
    return standing.verdictOf(target, isUp, 'answered 503')?.state
  }
  const move = (address) => {
    standing.change(target, { address }, 1)
    target = { address }
  }
  assert.deepEqual([check(false), check(true)], ['starting', undefined])
  move('b')
  assert.deepEqual([check(false), check(true), check(false)], ['starting', undefined, 'failed'])
  move('c')
  assert.deepEqual([check(false), check(true)], ['failed', undefined])
})

test('a list that shows an ended container as running is believed after a while, since its start may have been missed', () => {
  const lives = new Lives()
  const isStale = (State) => lives.isStale([{ Id: 'c', State }])
  lives.onEvents(die('1'), 0)
  assert.deepEqual([isStale('exited'), isStale('running')], [false, true])
  assert.equal(Array.from({ length: 100 }, () => isStale('running')).at(-1), false)
  lives.onEvents(die('1'), 0)
  assert.equal(isStale('running'), true)
  lives.onEvents(start, 0)
  assert.equal(isStale('running'), false)
})
