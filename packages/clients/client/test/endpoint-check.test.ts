import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock } from '@rollcall/testkit'
import { EndpointCheck, type EndpointCheckOptions } from '../src/endpoint-check.ts'

/** Starts a check whose requests get `answers` in order. `next` runs the following request. */
const started = (answers: readonly (Response | Error)[], options: Partial<EndpointCheckOptions> = {}) => {
  const clock = new ManualClock()
  const changes: (readonly [boolean, string])[] = []
  const asked: RequestInit[] = []
  const left = [...answers]
  const check = new EndpointCheck({
    url: 'http://a/health',
    clock,
    onChange: (isUp, detail) => changes.push([isUp, detail]),
    fetch: async (_, init) => {
      asked.push(init)
      const answer = left.shift() ?? new Error('no answer left')
      if (answer instanceof Error) throw answer
      return answer
    },
    ...options,
  })
  check.start()
  const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))
  const next = async (): Promise<void> => {
    clock.advance(10_000)
    await settled()
  }
  return { check, changes, asked, next, settled }
}

const ok = (): Response => new Response('fine')
const failed = (): Response => new Response('', { status: 503 })

test('three failures in a row are reported once, and then the first success', async () => {
  const { changes, next, settled } = started([ok(), failed(), ok(), failed(), failed(), failed(), failed(), ok()])
  await settled()
  for (let i = 0; i < 7; i++) await next()
  assert.deepEqual(changes, [
    [true, 'ok'],
    [false, 'http://a/health answered 503'],
    [true, 'ok'],
  ])
})

test('an endpoint that does not answer at the start is reported at once', async () => {
  const { changes, settled, check } = started([new TypeError('fetch failed')])
  await settled()
  assert.deepEqual(changes, [[false, 'http://a/health is unreachable: fetch failed']])
  assert.equal(check.detail, 'http://a/health is unreachable: fetch failed')
})

test('an agent that asks for credentials is alive', async () => {
  for (const status of [401, 403]) {
    const { changes, settled } = started([new Response('', { status })])
    await settled()
    assert.deepEqual(changes, [[true, 'ok']])
  }
})

test('an A2A agent is asked for its card', async () => {
  const a2a = started([ok()], { kind: 'a2a' })
  await a2a.settled()
  assert.deepEqual(a2a.changes, [[false, 'http://a/health returned no agent card']])
})

const loop = (): Error => new TypeError('fetch failed', { cause: new Error('redirect count exceeded') })
const moved = (location: string, status = 302): Response =>
  new Response(null, { status, headers: { location, 'set-cookie': 'a=1' } })

test('a given fetch follows redirects by itself, and gets cookies only after too many', async () => {
  const { changes, asked, settled } = started([loop(), ...Array.from({ length: 20 }, () => moved('/health')), ok()])
  await settled()
  assert.deepEqual(changes, [[true, 'ok']])
  assert.deepEqual(Object.keys(asked[0] ?? {}), ['signal'])
  assert.equal(new Headers(asked.at(-1)?.headers).get('cookie'), 'a=1')
})

test('a given fetch, which may add credentials, is not called for another origin', async () => {
  const { changes, settled } = started([loop(), moved('http://b/'), ok()])
  await settled()
  assert.deepEqual(changes, [[false, 'http://a/health is unreachable: redirect count exceeded']])
})

test('a loop stays the reason where redirects are opaque', async () => {
  const { changes, settled } = started([loop(), Response.error()])
  await settled()
  assert.deepEqual(changes, [[false, 'http://a/health is unreachable: redirect count exceeded']])
})

test('a POST becomes a GET after a 303, as in fetch', async () => {
  const { asked, settled } = started([failed(), loop(), moved('/health', 303), failed()], { kind: 'mcp' })
  await settled()
  assert.deepEqual(
    asked.slice(2).map(({ method, body }) => [method, Boolean(body)]),
    [
      ['POST', true],
      ['GET', false],
    ],
  )
})
