import assert from 'node:assert/strict'
import { test } from 'node:test'
import { cardStatus } from '../src/app/card.ts'
import { checksOf, type DiagnosisInput } from '../src/app/diagnosis.ts'
import { entity } from './support/entity.ts'

const nowMs = Date.parse('2026-01-01T12:12:00.000Z')
const findings = (change: Partial<DiagnosisInput>): Readonly<Record<string, string>> => {
  const input = { entity: entity({}), latest: undefined, card: undefined, cluster: undefined, nowMs, ...change }
  return Object.fromEntries(
    checksOf(input).map(({ name, result, text, remedy }) => [name, `${result}: ${text}${remedy ? ` ${remedy}` : ''}`]),
  )
}

test('a silent agent without a rejected heartbeat should be started', () => {
  const { Heartbeats = '', Rejections = '', Clocks = '' } = findings({})
  assert.match(Heartbeats, /^failed: The last one arrived 12 min ago at another node\. Send heartbeats with/)
  assert.equal(Rejections, 'unknown: This node rejected no heartbeat. Other nodes may have.')
  assert.equal(Clocks, 'ok: The clocks of the nodes agree closely enough.')
})

test('an agent that signed off because of its own check shows the result of the check', () => {
  const at = new Date(2026, 0, 1, 12, 5).toISOString()
  const goodbye = {
    type: 'inactive',
    reason: 'goodbye',
    at,
    entity_id: 'zns:1',
    name: 'a',
    status: 'inactive',
  } as const
  const latest = { ...goodbye, home_node: null, last_heartbeat: at }
  const reasonOf = (check: string) => findings({ entity: entity({ health: { check } }), latest }).Heartbeats
  assert.match(
    reasonOf('http://agent/ answered 503') ?? '',
    / signed off at .*12:05, because http:.* answered 503\. Its /,
  )
  assert.match(reasonOf('ok') ?? '', / signed off at .*12:05\. Send heartbeats with/)
})

test('a rejected heartbeat is shown with its time, its code and the remedy', () => {
  const at = '2026-01-01T12:11:55.000Z'
  const last_rejection = { error: 'clock_skew', message: 'the clock is ahead', at, signed: true }
  const { Heartbeats, Rejections, Clocks } = findings({ entity: entity({ last_heartbeat: null, last_rejection }) })
  assert.equal(Heartbeats, 'failed: None was accepted yet.')
  assert.equal(
    Rejections,
    'failed: This node rejected a heartbeat 5 s ago (clock_skew): the clock is ahead. Synchronize the clock of the machine that runs the agent with NTP.',
  )
  assert.equal(Clocks, 'failed: The agent and this node do not have the same time.')
})

test('the status of a card separates an agent that does not answer from one without a card', () => {
  const statusOf = (error: string, reason = '') => {
    const found = cardStatus({ protocols: [], error, reason, message: 'why' })
    return [found?.signature, found?.result]
  }
  assert.deepEqual(statusOf('card_unavailable', 'timeout'), ['unreachable', 'failed'])
  assert.deepEqual(statusOf('card_unavailable', 'status'), ['none', 'unknown'])
  assert.deepEqual(statusOf('card_unavailable', 'private_address'), ['not fetched', 'unknown'])
  assert.deepEqual(statusOf('card_invalid'), ['invalid', 'failed'])
  assert.equal(cardStatus({ protocols: [], signature: 'verified', stale: false })?.result, 'ok')
  assert.equal(cardStatus({ protocols: [], signature: 'verified', stale: true })?.result, 'failed')
})
