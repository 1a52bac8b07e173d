import assert from 'node:assert/strict'
import { test } from 'node:test'
import { useOf } from '../src/service-use.ts'

const ALLOWED = { callable: true, allowed: true }
const answerOf = (calls, connection?: string, isCaller = true) => useOf(calls, { isCaller, connection }).answer

test('the answer names the first thing that keeps a caller from a service', () => {
  assert.equal(answerOf(undefined), 'not offered')
  assert.equal(answerOf({ callable: false, reason: 'not_running', allowed: true }), 'not running')
  assert.equal(answerOf({ callable: false, reason: 'disabled', allowed: false }), 'not callable')
  assert.equal(answerOf({ callable: true, allowed: false, login: 'each' }, undefined, false), 'log in first')
  assert.equal(answerOf({ callable: true, allowed: false, login: 'each' }, 'connected'), 'no access')
  assert.equal(answerOf({ ...ALLOWED, login: 'shared' }), 'yes')
})

test('only a connection that works makes the answer yes, and one that is not known asks for nothing', () => {
  assert.deepEqual(
    ['connected', 'none', 'refused', 'outdated', 'unknown', undefined].map((state) =>
      answerOf({ ...ALLOWED, login: 'each' }, state),
    ),
    [
      'yes, with your account',
      'connect your account',
      'connect again',
      'connect again',
      'needs your account',
      'needs your account',
    ],
  )
})

test('an answer without `allowed` promises nothing about the caller', () => {
  assert.equal(useOf({ callable: true }, { isCaller: true }).kind, 'unknown')
})
