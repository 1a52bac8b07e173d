/** The ledger of one node, fed with the rows of a peer. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8 } from '@rollcall/protocol'
import { ManualClock } from '@rollcall/testkit'
import { Ledger } from '../src/ledger/ledger.ts'
import type { AlertEvent, Delivery, Row } from '../src/ledger/rows.ts'
import { Backlog } from '../src/send/backlog.ts'
import { receiversOf } from '../src/send/receiver.ts'
import { receiver, World } from './world.ts'

const DAY_MS = 86_400_000

const event = (id: string, type: string, atMs: number, subject = 'a'): AlertEvent => ({
  kind: 'event',
  id,
  type,
  subject,
  name: subject,
  atMs,
})

const delivery = (state: Delivery['state'], attempts: number, atMs: number): Delivery => {
  const about = { id: 'm', receiver: 'r', receiverName: 'r', eventIds: ['e'], node: 'n', nodeName: 'n' }
  return { kind: 'delivery', ...about, state, attempts, atMs }
}

const rowsOf = (ledger: Ledger): Row[] => [...ledger.changesAfter(0)].map(({ row }) => row)

test('W3: two versions of a row merge alike in both orders', () => {
  const mute = { kind: 'mute', serviceId: 's', name: 's', reason: '', fromMs: 1 } as const
  const pairs: [loser: Row, winner: Row][] = [
    [event('e', 'entity.down', 2), event('e', 'entity.down', 1)],
    [delivery('sending', 1, 9), delivery('retrying', 1, 1)],
    [delivery('retrying', 1, 9), delivery('sending', 2, 1)],
    [delivery('failed', 9, 9), delivery('delivered', 1, 1)],
    [
      { ...mute, untilMs: 9 },
      { ...mute, untilMs: 5 },
    ],
  ]
  for (const pair of pairs) {
    for (const rows of [pair, [...pair].reverse()]) {
      const ledger = new Ledger(new ManualClock())
      for (const row of rows) ledger.merge(row)
      assert.deepEqual(rowsOf(ledger), [pair[1]])
    }
  }
})

test('rows go after three days, except an outage that has not ended; a full ledger forgets its older half', () => {
  const clock = new ManualClock()
  const [ledger, nowMs] = [new Ledger(clock), clock.wallMs()]
  const oldMs = nowMs - 4 * DAY_MS
  const over = [event('a1', 'entity.down', oldMs), event('a2', 'entity.up', oldMs + 1), delivery('delivered', 1, oldMs)]
  const kept = [
    event('b1', 'entity.down', oldMs, 'b'),
    event('c1', 'entity.down', oldMs, 'c'),
    event('c2', 'entity.up', nowMs, 'c'),
  ]
  for (const row of [...over, ...kept]) ledger.merge(row)
  ledger.prune()
  assert.deepEqual(rowsOf(ledger), kept)
  for (let at = 1; at <= 200_001; at++) ledger.merge({ ...delivery('delivered', 1, nowMs - at), id: `m${at}` })
  ledger.prune()
  assert.deepEqual([[...ledger.deliveries()].length, ledger.horizonMs], [99_999, nowMs - 99_999])
})

test('the work per event does not grow with the events that its subject already has', () => {
  const clock = new ManualClock()
  const [ledger, nowMs] = [new Ledger(clock), clock.wallMs()]
  const backlog = new Backlog(
    () => receiversOf([receiver('ops')])[0] ?? assert.fail(),
    ledger,
    clock,
    () => false,
  )
  let reads = 0
  const counting: ProxyHandler<AlertEvent> = {
    get: (row, key) => {
      reads++
      return Reflect.get(row, key)
    },
  }
  for (let at = 0; at < 2_000; at++)
    ledger.merge(new Proxy(event(`e${at}`, 'tools.changed', nowMs - ((at * 761) % 2_000)), counting))
  backlog.sift()
  assert.ok(reads < 2_000 * 200, `${reads} reads`)
  const times = ledger.chain('a', 'tools').map(({ atMs }) => nowMs - atMs)
  assert.deepEqual(times, [...Array(2_000).keys()].reverse())
})

const push = (world: World, ...rows: unknown[]): void => {
  const body = utf8(JSON.stringify({ run: 'other', receivers: [], rows, hasMore: false }))
  world.alerts(0).answer(body, world.node(0).id)
}

test('W3: rows that are invalid, unknown or from the future are skipped, and the others count', async () => {
  const world = await World.start(1)
  const nowMs = Math.floor(world.nowMs)
  const bad = [null, { kind: 'later' }, event('e1', 'entity.down', -1), { kind: 'horizon', atMs: nowMs + DAY_MS }]
  push(world, ...bad, event('e2', 'later.type', nowMs), { ...event('e3', 'node.down', nowMs, 'b'), later: 1 })
  assert.throws(() => world.alerts(0).answer(utf8('[]'), world.node(0).id), /malformed/)
  await world.pass(10)
  assert.deepEqual(world.take(), ['node.down b'])
})

test('a change that two nodes reported is sent once, and fires in Alertmanager until it ends', async () => {
  const world = await World.start(1, [receiver('ops'), receiver('pager', { format: 'alertmanager' })])
  const ends = (): number[] =>
    world.sent
      .splice(0)
      .flatMap(({ body }) => JSON.parse(body))
      .map(({ endsAt }: { endsAt: string }) => Date.parse(endsAt))
  const nowMs = Math.floor(world.nowMs)
  push(world, event('e1', 'node.down', nowMs), event('e2', 'node.down', nowMs + 1))
  await world.pass(600)
  assert.deepEqual(world.take(), ['node.down a'])
  assert.ok(Math.max(...ends()) > world.nowMs + 200_000)
  push(world, event('e3', 'closed', Math.floor(world.nowMs)))
  await world.pass(10)
  assert.deepEqual(world.take(), ['alert.ended a'])
  assert.ok((ends().at(-1) ?? Infinity) < world.nowMs)
})

test('events for other receivers do not count as waiting behind a retry', async () => {
  const world = await World.start(1, [receiver('ops', { types: ['node.down'] })])
  world.answer = () => ({ status: 500 })
  push(world, event('e1', 'node.down', Math.floor(world.nowMs)))
  await world.pass(10)
  push(world, event('e2', 'entity.down', Math.floor(world.nowMs), 'b'))
  await world.pass(10)
  assert.equal(world.alerts(0).receivers()[0]?.waiting, 1)
})
