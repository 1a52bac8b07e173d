import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { BEAT_OUTCOMES, CLOSE_CODES, ERRORS, type ErrorSpec, fail, ok } from '@rollcall/protocol'

const errors: readonly (readonly [string, ErrorSpec])[] = Object.entries(ERRORS)

describe('every error has a description', () => {
  for (const [code, spec] of errors) {
    test(code, () => {
      assert.match(code, /^[a-z]+(_[a-z]+)*$/)
      assert.ok(spec.http >= 400 && spec.http <= 599)
      assert.ok(spec.exit >= 1 && spec.exit <= 5)
      assert.match(spec.meaning, /^[A-Zi].*\.$/)
      assert.match(spec.remedy, /^[A-Z].*\.$/)
    })
  }

  test("the command's exit code matches the HTTP status", () => {
    for (const [code, { http, exit, retryable }] of errors) {
      if (http === 404) assert.equal(exit, 3, code)
      if (http >= 503) assert.deepEqual([exit, retryable], [5, true], code)
      if (exit === 3) assert.equal(http, 404, code)
      if (http === 409) assert.equal(retryable, false, code)
    }
  })

  test('error codes have the documented HTTP status', () => {
    const statuses = Object.fromEntries(errors.map(([code, { http }]) => [code, http]))
    assert.deepEqual(statuses, {
      malformed: 400,
      signature_invalid: 401,
      unauthenticated: 401,
      forbidden: 403,
      banned: 403,
      removed: 403,
      secret_revoked: 403,
      service_not_found: 404,
      quota_exceeded: 403,
      registry_full: 507,
      entity_not_found: 404,
      entity_deregistered: 404,
      developer_not_found: 404,
      not_found: 404,
      card_unavailable: 404,
      card_too_large: 404,
      card_invalid: 404,
      method_not_allowed: 405,
      conflict_duplicate_name: 409,
      already_registered: 409,
      ambiguous: 409,
      stale_write: 409,
      payload_too_large: 413,
      validation_failed: 422,
      form_mismatch: 409,
      feature_unavailable: 409,
      id_mismatch: 422,
      clock_skew: 422,
      protocol_incompatible: 426,
      rate_limited: 429,
      internal_error: 500,
      node_not_ready: 503,
      overloaded: 503,
      call_interrupted: 502,
      agent_offline: 503,
      storage_unavailable: 503,
      timeout: 504,
      tool_not_found: 404,
      tool_changed: 409,
      session_ended: 409,
      task_lost: 409,
      login_required: 424,
      agent_error: 424,
    })
  })

  // Zynd's Python client interprets "409" anywhere in a response as "already registered" (zynd-wire §4.1).
  test('descriptions do not contain the status of another error', () => {
    for (const [, { meaning, remedy }] of errors) assert.doesNotMatch(meaning + remedy, /\d{3}/)
  })
})

describe('every close code has a description', () => {
  const closes = Object.entries(CLOSE_CODES)

  test('close codes are unique and allowed by RFC 6455', () => {
    assert.equal(new Set(closes.map(([, { code }]) => code)).size, closes.length)
    for (const [, { code, meaning }] of closes) {
      assert.ok(code === 1001 || code === 1011 || (code >= 4000 && code <= 4999))
      assert.match(meaning, /^[A-Z].*\.$/)
    }
  })

  test('L8a: only final close codes end a session permanently, including superseded', () => {
    const final = closes.filter(([, close]) => close.final).map(([reason]) => reason)
    assert.deepEqual(final, [
      'removed',
      'superseded',
      'deregistered',
      'revoked',
      'token_ended',
      'protocol_incompatible',
    ])
  })

  test('close codes of errors contain their HTTP status', () => {
    for (const [reason, { code }] of closes) {
      const error = errors.find(([name]) => name === reason)
      if (error !== undefined) assert.equal(code, 4000 + error[1].http, reason)
    }
  })
})

test('L9: the outcomes of a heartbeat are unique and complete', () => {
  assert.deepEqual(BEAT_OUTCOMES, [
    'accepted',
    'duplicate',
    'stale',
    'skew',
    'signature_invalid',
    'malformed',
    'not_found',
    'deregistered',
    'rate_limited',
    'storage_error',
  ])
})

test('a result is a value or a failure with optional details', () => {
  assert.deepEqual(ok(1), { ok: true, value: 1 })
  assert.deepEqual(fail('timeout', 'a'), { ok: false, code: 'timeout', message: 'a' })
  assert.deepEqual(fail('timeout', 'a', { ms: 1 }), { ok: false, code: 'timeout', message: 'a', details: { ms: 1 } })
})
