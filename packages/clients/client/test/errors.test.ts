import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ERRORS, type ErrorCode } from '@rollcall/protocol'
import { errorOfAnswer, type FailedAnswer } from '../src/errors.ts'
import { RollcallClient } from '../src/index.ts'

const answer = (status: number, body: string, extra: Partial<FailedAnswer> = {}): FailedAnswer => ({
  status,
  body,
  registry: 'http://a',
  retryAfter: null,
  ...extra,
})

test('every error code is preserved', () => {
  for (const code of Object.keys(ERRORS) as ErrorCode[]) {
    const body = { error: code, message: 'why', request_id: 'r', details: { field: 'name' } }
    const error = errorOfAnswer(answer(ERRORS[code].http, JSON.stringify(body)))
    assert.deepEqual(
      [error.code, error.message, error.requestId, error.http, error.retryable, error.details],
      [code, 'why', 'r', ERRORS[code].http, ERRORS[code].retryable, { field: 'name' }],
    )
  }
})

test('an unknown code is kept in the details, and the HTTP status determines the code', () => {
  const error = errorOfAnswer(answer(404, '{"error":"planet_not_found","message":"no such planet"}'))
  assert.equal(error.code, 'not_found')
  assert.equal(error.message, 'no such planet')
  assert.deepEqual(error.details, { error: 'planet_not_found' })
})

test('property names of objects are not error codes', () => {
  assert.equal(errorOfAnswer(answer(500, '{"error":"toString"}')).code, 'internal_error')
})

test('errors of proxies are classified by HTTP status', () => {
  const codes = [400, 401, 418, 429, 500, 502, 503, 504].map((status) => errorOfAnswer(answer(status, '<html>')).code)
  assert.deepEqual(codes, [
    'malformed',
    'unauthenticated',
    'malformed',
    'rate_limited',
    'internal_error',
    'unreachable',
    'unreachable',
    'timeout',
  ])
})

test('Retry-After is in seconds', () => {
  const error = errorOfAnswer(answer(429, '', { retryAfter: '7' }))
  assert.equal(error.retryAfterMs, 7_000)
  assert.equal(errorOfAnswer(answer(429, '', { retryAfter: 'Fri, 01 Jan 2027' })).retryAfterMs, undefined)
})

test('an error in a stream tells how long to wait, like a refusal with Retry-After', async () => {
  const line = { error: 'rate_limited', message: 'later', details: { retry_after_seconds: 30 }, ran: 'no' }
  const fetch = async () => new Response(`${JSON.stringify(line)}\n`)
  const client = new RollcallClient({ registries: ['http://a'], fetch })
  await assert.rejects(client.call('ledger:sum'), { code: 'rate_limited', retryAfterMs: 30_000 })
})

for (const [code, ran, starts] of [
  ['node_not_ready', 'no', 2],
  ['overloaded', 'no', 2],
  ['rate_limited', 'no', 2],
  ['rate_limited', 'maybe', 1],
  ['forbidden', 'no', 1],
])
  test(`R10: a start whose stream ends with ${code} and ran: ${ran} is sent ${starts === 1 ? 'once' : 'again'}`, async () => {
    const lines = [
      { error: code, message: 'not now', ran },
      { type: 'working', task: 'task_1_seal', state: 'working' },
    ]
    let asked = 0
    const fetch = async () => new Response(`${JSON.stringify(lines[asked++])}\n`)
    const client = new RollcallClient({ registries: ['http://a'], fetch, random: { next: () => 0 } })
    const [{ status }] = await Promise.allSettled([client.startTask('researcher', 'Go', { onStatus: assert.fail })])
    assert.deepEqual([status, asked], [starts === 2 ? 'fulfilled' : 'rejected', starts])
  })
