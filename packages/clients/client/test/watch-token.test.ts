import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock } from '@rollcall/testkit'
import { watchToken } from '../src/kept/watch-token.ts'

/** Watches a token at the nodes a and b for three minutes. Returns each warning with its time in seconds. */
const warningsOf = async (loginAt: (node: string, afterMs: number, startMs: number) => object) => {
  const clock = new ManualClock()
  const startMs = clock.wallMs()
  const warnings: string[] = []
  const stop = new AbortController()
  const watched = watchToken({
    registries: ['http://a', 'http://b'],
    token: 'made-up',
    clock,
    signal: stop.signal,
    fetch: async (url) => Response.json(loginAt(new URL(url).host, clock.wallMs() - startMs, startMs)),
    warn: (text) => warnings.push(`${(clock.wallMs() - startMs) / 1_000} ${text}`),
  })
  for (let ms = 0; ms < 180_000; ms += 1_000) {
    await new Promise((resolve) => setImmediate(resolve))
    clock.advance(1_000)
  }
  stop.abort()
  await watched
  return warnings.join('\n')
}

test('a revoked token gets one warning within a minute', async () => {
  const warnings = await warningsOf((_, afterMs) => (afterMs < 10_000 ? { caller: {} } : { rejection: 'revoked' }))
  assert.match(warnings, /^60 token rejected \(revoked\); .*replace the token$/)
})

test('a token gets one warning at its expiry', async () => {
  const warnings = await warningsOf((_, __, startMs) => ({ caller: { expires_at: new Date(startMs + 70_000) } }))
  assert.match(warnings, /^70 token expired at .*replace the token$/)
})

test('a token that one node accepts gets no warning', async () => {
  assert.equal(await warningsOf((node) => (node === 'a' ? { rejection: 'unknown' } : { caller: {} })), '')
})
