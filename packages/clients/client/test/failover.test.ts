import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { ERRORS, type ErrorCode } from '@rollcall/protocol'
import { ManualClock } from '@rollcall/testkit'
import { RollcallClient } from '../src/client.ts'
import { RollcallError } from '../src/errors.ts'
import { Failover, type Outcome } from '../src/http/failover.ts'

const rejection = (code: ErrorCode): Response =>
  Response.json({ error: code, message: `${code} says why`, request_id: 'r-1' }, { status: ERRORS[code].http })

/** Behavior of each registry: respond, drop the connection or never answer. */
type Behaviour = Response | 'lost' | 'silent'

function setUp(
  behaviours: Record<string, Behaviour>,
  deadlineMs = 8_000,
): { failover: Failover; asked: string[]; clock: ManualClock } {
  const clock = new ManualClock()
  const asked: string[] = []
  const fetch = async (url: string, init: RequestInit): Promise<Response> => {
    const { origin } = new URL(url)
    asked.push(origin)
    const behaviour = behaviours[origin]
    if (behaviour instanceof Response) return behaviour.clone()
    if (behaviour === 'lost') throw new TypeError('fetch failed', { cause: new Error('connect ECONNREFUSED') })
    return new Promise((_, reject) => {
      init.signal?.addEventListener('abort', () => reject(init.signal?.reason))
    })
  }
  const registries = Object.keys(behaviours)
  const failover = new Failover({ registries, fetch, clock, attemptTimeoutMs: 5_000, deadlineMs })
  return { failover, asked, clock }
}

const get = { method: 'GET', path: '/v1/info' } as const
const codeOf = (outcome: Outcome): string => (outcome.ok ? 'ok' : outcome.error.code)

describe('failover', () => {
  test('tries the next registry after a lost connection, and starts with it next time', async () => {
    const { failover, asked } = setUp({ 'http://a': 'lost', 'http://b': Response.json({ b: 1 }) })
    const outcome = await failover.request(get)
    assert.ok(outcome.ok)
    assert.deepEqual(outcome.answer.body, { b: 1 })
    assert.equal(outcome.inDoubt, true)
    await failover.request(get)
    assert.deepEqual(asked, ['http://a', 'http://b', 'http://b'])
  })

  test('starts with the registry that rejected the previous request, but not with other servers', async () => {
    for (const [answer, third] of [
      [rejection('entity_not_found'), 'http://b'],
      [new Response('<html>', { status: 404, headers: { 'x-request-id': 'p-1' } }), 'http://a'],
    ] as const) {
      const { failover, asked } = setUp({ 'http://a': 'lost', 'http://b': answer })
      await failover.request(get)
      await failover.request(get)
      assert.deepEqual(asked.slice(0, 3), ['http://a', 'http://b', third])
    }
  })

  for (const code of Object.keys(ERRORS) as ErrorCode[]) {
    const { retryable } = ERRORS[code]
    test(`${code} ${retryable ? 'is retried at the next registry' : 'is final'}`, async () => {
      const { failover, asked } = setUp({ 'http://a': rejection(code), 'http://b': Response.json({}) })
      const outcome = await failover.request(get)
      assert.equal(codeOf(outcome), retryable ? 'ok' : code)
      assert.equal(asked.length, retryable ? 2 : 1)
    })
  }

  test('a write is in doubt after a lost answer, but not after an error that excludes execution', async () => {
    for (const [first, inDoubt] of [
      [rejection('node_not_ready'), false],
      [rejection('storage_unavailable'), false],
      [rejection('rate_limited'), false],
      [rejection('internal_error'), true],
      ['lost', true],
    ] as const) {
      const { failover } = setUp({ 'http://a': first, 'http://b': rejection('already_registered') })
      const outcome = await failover.request({ method: 'POST', path: '/v1/entities', body: '{}' })
      assert.equal(codeOf(outcome), 'already_registered')
      assert.equal(outcome.inDoubt, inDoubt)
    }
  })

  test('a registry times out after its timeout, and all of them after the deadline', async () => {
    const { failover, asked, clock } = setUp({
      'http://a': 'silent',
      'http://b': 'silent',
      'http://c': Response.json({}),
    })
    const asking = failover.request(get)
    await clock.advanceAsync(4_999)
    assert.deepEqual(asked, ['http://a'])
    await clock.advanceAsync(1)
    assert.deepEqual(asked, ['http://a', 'http://b'])
    await clock.advanceAsync(3_000)
    const outcome = await asking
    assert.equal(codeOf(outcome), 'timeout')
    assert.deepEqual(asked, ['http://a', 'http://b'], 'the deadline passed before the third')
  })

  test('a test of alerts has the usual time on top of the 4 s that the node waits for a receiver', async () => {
    const clock = new ManualClock()
    const fetch = (_, { signal }) =>
      new Promise((resolve, reject) => {
        clock.schedule(8_000, () => resolve(Response.json({ deliveries: [] })))
        signal.addEventListener('abort', () => reject(signal.reason))
      })
    const client = new RollcallClient({ registries: ['http://a'], fetch, clock })
    const [answer] = await Promise.all([client.testAlerts(undefined, 'token'), clock.advanceAsync(8_000)])
    assert.deepEqual(answer, { deliveries: [] })
  })

  test('a timeout is given in whole milliseconds, also if it is the rest of the deadline', async () => {
    const { failover, clock } = setUp({ 'http://a': 'silent' }, 3_820.547_4)
    const asking = failover.request(get)
    await clock.advanceAsync(4_000)
    assert.equal((await asking).error.message, 'no answer from http://a within 3.821 s')
  })

  test('if all registries fail, the error lists each failure and has the code of the one that answered', async () => {
    const { failover } = setUp({ 'http://a': 'lost', 'http://b': rejection('node_not_ready') })
    const outcome = await failover.request(get)
    assert.ok(!outcome.ok)
    assert.equal(outcome.error.code, 'node_not_ready')
    assert.equal(outcome.error.requestId, 'r-1')
    assert.match(outcome.error.message, /all 2 registries failed: http:\/\/a: connect ECONNREFUSED; node_not_ready/)
  })

  test('if a node may still apply a write, the error does not have the code of one that rejected it', async () => {
    const { failover } = setUp({ 'http://a': rejection('timeout'), 'http://b': rejection('storage_unavailable') })
    assert.equal(codeOf(await failover.request({ method: 'POST', path: '/v1/entities', body: '{}' })), 'timeout')
  })

  test('a route that older nodes lack is asked of each registry once', async () => {
    const { failover, asked } = setUp({ 'http://a': rejection('not_found'), 'http://b': rejection('not_found') })
    assert.equal(codeOf(await failover.request({ ...get, isNewRoute: true })), 'not_found')
    assert.deepEqual(asked, ['http://a', 'http://b'])
  })

  test('an aborted signal rejects the call with its reason', async () => {
    const { failover } = setUp({ 'http://a': 'silent', 'http://b': Response.json({}) })
    const control = new AbortController()
    const asking = failover.request({ ...get, signal: control.signal })
    control.abort(new Error('enough'))
    await assert.rejects(asking, /enough/)
  })

  test('a response without JSON is not from a registry', async () => {
    const { failover } = setUp({ 'http://a': new Response('<html>', { status: 200 }) })
    const outcome = await failover.request(get)
    assert.ok(!outcome.ok)
    assert.ok(outcome.error instanceof RollcallError)
    assert.match(outcome.error.message, /check that it is a registry/)
  })

  test('a URL with another scheme is rejected before any request', () => {
    const registries = ['http://a', 'ws://localhost:8081']
    assert.throws(() => new RollcallClient({ registries }), /^RangeError: invalid registry: "ws:.*" is not an http/)
  })
})
