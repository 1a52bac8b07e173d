/** Tests sessions through long outages of all nodes, with injected time. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '@rollcall/testkit'
import { HEARTBEAT_BACKOFF } from '../src/backoff.ts'
import { connectsIn, Rig, told } from './session-kit.ts'

const SECOND = 1_000
const HOUR = 3_600 * SECOND

/**
 * Disconnects a session and rejects all connections for `downMs`. Returns the delay from the end of the outage to the
 * next attempt, and its address.
 */
const returnAfter = (
  downMs: number,
  random: SeededRandom,
): { readonly rig: Rig; readonly lateMs: number; readonly url: string } => {
  const rig = new Rig().connected()
  rig.pass(15 * SECOND)
  rig.ackAll()
  const upMs = rig.nowMs + downMs
  for (;;) {
    rig.random = random.next()
    const [closed] = told(rig.feed({ kind: 'lost', code: 0, reason: 'connect ECONNREFUSED' }), 'closed')
    const tried = connectsIn(rig.pass(closed?.retryInMs ?? assert.fail('it gave up')))
    const [url] = tried
    assert.ok(url !== undefined && tried.length === 1)
    if (rig.nowMs >= upMs) return { rig, lateMs: rig.nowMs - upMs, url }
  }
}

test('Offline forever: after an outage of a day, a session reconnects within the maximum delay and sends heartbeats', () => {
  const random = new SeededRandom('a day')
  for (let client = 0; client < 20; client++) {
    const { rig, lateMs } = returnAfter(24 * HOUR, random)
    assert.ok(lateMs <= HEARTBEAT_BACKOFF.capMs, `${lateMs} ms`)
    rig.challenge()
    rig.welcome()
    assert.equal(rig.unacknowledged().length > 0, true)
    assert.equal(told(rig.ackAll(), 'acked').at(-1)?.status, 'active')
  }
})

for (const downMs of [20 * SECOND, 600 * SECOND]) {
  test(`Offline forever: after an outage of ${downMs / SECOND} s, at most a tenth of 1 000 sessions reach the same node in any second`, () => {
    const random = new SeededRandom(`a thousand ${downMs}`)
    const perSecond = new Map<string, number>()
    for (let client = 0; client < 1_000; client++) {
      const { lateMs, url } = returnAfter(downMs, random)
      assert.ok(lateMs < HEARTBEAT_BACKOFF.capMs)
      const second = `${url} ${Math.floor(lateMs / SECOND)}`
      perSecond.set(second, (perSecond.get(second) ?? 0) + 1)
    }
    assert.ok(Math.max(...perSecond.values()) <= 100, `${Math.max(...perSecond.values())} in one second`)
  })
}
