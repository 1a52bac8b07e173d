import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  beforeSending,
  callFailureIn,
  ERRORS,
  envelopeFailureLine,
  fail,
  failureLine,
  mayHaveRun,
  notRun,
  reworded,
  withRetry,
} from '../src/index.ts'

const CODES = Object.keys(ERRORS)
const read = (fields) => {
  const { ran, retry } = callFailureIn(fields)
  return [ran, retry].join(' ').trim()
}

test('R10a: no code of a call that may have run makes an edge node or a proxy repeat it', () => {
  for (const code of CODES) {
    const line = JSON.parse(envelopeFailureLine(mayHaveRun(code, 'failed')))
    assert.notEqual(ERRORS[line.error].http, 503, code)
    assert.equal(read(line), 'maybe', code)
  }
})

test('R10a: a node reads the retry that a watcher has given', () => {
  for (const [code, retry] of [
    ['agent_offline', 'other_instance'],
    ['tool_changed', 'other_instance'],
    ['rate_limited', 'other_then_same'],
    ['login_required', 'login_holder'],
  ]) {
    const line = JSON.parse(envelopeFailureLine(withRetry(retry, notRun(code, 'refused'))))
    assert.equal(read(line), `no ${retry}`)
  }
})

test('R10a: a failure without ran counts as maybe unless its code rules that out', () => {
  assert.equal(read({ error: 'login_required' }), 'maybe')
  assert.equal(read({ error: 'tool_changed', details: { tool: {} } }), 'no')
  for (const error of ['session_ended', 'rate_limited', 'validation_failed']) assert.equal(read({ error }), 'no')
  for (const error of ['forbidden', 'agent_error', 'payload_too_large', 'timeout', 'task_lost', 'of_a_later_release'])
    assert.equal(read({ error }), 'maybe', error)
})

test('R10a: unknown values of ran and retry allow no repeat', () => {
  for (const ran of ['maybe', 'yes', null, false])
    assert.equal(read({ error: 'agent_offline', ran, retry: 'other_instance' }), 'maybe')
  assert.equal(read({ error: 'agent_offline', ran: 'no', retry: 'tomorrow' }), 'no')
})

test('R10a: a caller gets ran and no retry, and other words never turn maybe into no', () => {
  const line = failureLine(withRetry('other_instance', notRun('agent_offline', 'away')))
  assert.deepEqual(JSON.parse(line), { error: 'agent_offline', message: 'away', ran: 'no' })
  const refused = { error: 'login_required', ran: 'no', details: { url: 'here', was_sent: true } }
  assert.deepEqual(callFailureIn(refused).details, { url: 'here' })
  const broken = mayHaveRun('timeout', 'late')
  assert.equal(beforeSending(broken).ran, 'maybe')
  assert.equal(reworded(broken, fail('tool_not_found', 'hidden')).ran, 'maybe')
  assert.equal(beforeSending(fail('forbidden', 'no scope')).ran, 'no')
})
