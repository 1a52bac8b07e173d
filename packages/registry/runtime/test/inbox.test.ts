import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { RegistryInput } from '@rollcall/core'
import { entryDelta } from '@rollcall/protocol'
import { recordOf, tombstoneOf } from '../../core/test/support/entries.ts'
import { nodeKeys, ownerOf } from '../../core/test/support/keys.ts'
import { registration, update } from '../../core/test/support/operations.ts'
import { Inbox } from '../src/engine/inbox.ts'
import { workOf } from '../src/engine/work-of.ts'

const [node] = nodeKeys(1).map(({ id }) => id)
assert.ok(node)
const owner = ownerOf('inbox')
const tombstone = tombstoneOf(owner, 1)

/** Returns an event with `count` deltas of a peer. */
const deltas = (count: number, source: 'gossip' | 'fetch' = 'gossip'): RegistryInput => ({
  type: 'deltas',
  deltas: Array.from({ length: count }, () => entryDelta(tombstone)),
  from: node,
  source,
})
const tick: RegistryInput = { type: 'tick' }
const synced: RegistryInput = { type: 'synced', peer: node }
const operation: RegistryInput = { type: 'register', token: 1, operation: registration(owner, 1_000) }

const newInbox = (max: number): Inbox => new Inbox(max, (event) => workOf(event, new Map()))

const typesOf = (events: readonly RegistryInput[]): string[] => events.map(({ type }) => type)

test('L9: client events are in the next step, however many peer events wait', () => {
  const inbox = newInbox(1_000)
  for (let i = 0; i < 500; i++) inbox.add(deltas(16))
  inbox.add(operation)
  assert.deepEqual(typesOf(inbox.take()), ['deltas', 'deltas', 'register'])
})

test('L9: peer events are in the next step, however many client events wait', () => {
  const inbox = newInbox(1_000)
  for (let i = 0; i < 900; i++) inbox.add(operation)
  inbox.add(deltas(16))
  const step = inbox.take()
  assert.equal(step[0]?.type, 'deltas')
  assert.equal(step.length, 257)
})

test('L9: fetched entries are in the client queue, with a bounded number per step', () => {
  const inbox = newInbox(1_000)
  for (let i = 0; i < 500; i++) inbox.add(deltas(32))
  const fetched = Array.from({ length: 40 }, () => deltas(1, 'fetch'))
  for (const one of fetched) inbox.add(one)
  const steps = [inbox.take(), inbox.take()].map((step) => fetched.filter((one) => step.includes(one)).length)
  assert.deepEqual(steps, [32, 8])
})

test('L9: a step processes at most 32 deltas of peers, but always the first event', () => {
  const inbox = newInbox(1_000)
  for (const count of [100, 31, 1, 1]) inbox.add(deltas(count))
  const sizes = Array.from({ length: 4 }, () => inbox.take().length)
  assert.deepEqual(sizes, [1, 2, 1, 0])
})

test('L9: a step processes few operations on long texts, because it parses them', () => {
  const long = registration(owner, 1_000, { fields: { unknown: 'x'.repeat(15_000) } })
  const unknown = 'x'.repeat(7_000)
  const updates = [
    { atMs: 1_001, fields: { summary: 'a', unknown } },
    { atMs: 1_002, fields: { version: '1', unknown } },
  ]
  const entry = recordOf(owner, { registeredAtMs: 1_000, updates })
  const inbox = new Inbox(1_000, (event) => workOf(event, new Map([[owner.id, { entry }]])))
  for (let i = 0; i < 100; i++) inbox.add({ type: 'register', token: i, operation: long })
  assert.equal(inbox.take().length, 10)
  inbox.clear()
  const short = update(owner, 2_000, { fields: { summary: '' } })
  for (let i = 0; i < 100; i++) inbox.add({ type: 'update', token: i, id: owner.id, operation: short })
  assert.equal(inbox.take().length, 10)
})

test('T1: a deregistration is the last client event of its step', () => {
  const inbox = newInbox(1_000)
  const deregister: RegistryInput = {
    type: 'deregister',
    token: 1,
    id: tombstone.id,
    operation: registration(owner, 1_000),
  }
  const register: RegistryInput = { type: 'register', token: 2, operation: registration(owner, 1_000) }
  for (const event of [register, deregister, register]) inbox.add(event)
  assert.deepEqual(typesOf(inbox.take()), ['register', 'deregister'])
  assert.deepEqual(typesOf(inbox.take()), ['register'])
})

test('L5: a timer waits for all earlier events of clients and peers, and for no later ones', () => {
  const inbox = newInbox(1_000)
  for (let i = 0; i < 4; i++) inbox.add(deltas(16))
  for (let i = 0; i < 300; i++) inbox.add(operation)
  inbox.add(tick)
  for (let i = 0; i < 4; i++) inbox.add(deltas(16))
  const steps = [inbox.take(), inbox.take(), inbox.take()]
  assert.deepEqual(
    steps.map((step) => step.indexOf(tick)),
    [-1, 2 + 44, -1],
  )
})

test('L9: each queue has its own bound', () => {
  const inbox = newInbox(3)
  const added = (event: RegistryInput): number =>
    Array.from({ length: 10 }, () => inbox.add(event)).filter(Boolean).length
  assert.equal(added(deltas(1)), 3)
  assert.equal(added(synced), 3, 'ends of syncs are accepted behind deltas')
  assert.equal(added(deltas(1, 'fetch')), 3)
  assert.equal(added(tick), 3)
  assert.equal(inbox.length, 12)
  assert.equal(inbox.clear(), 12)
  assert.equal(inbox.length, 0)
})

test('S4: waiting for both queues covers earlier events of clients and peers, and no later ones', async () => {
  const inbox = newInbox(1_000)
  for (let i = 0; i < 4; i++) inbox.add(deltas(16))
  inbox.add(operation)
  const order: string[] = []
  const settled = inbox.settled('both').then(() => order.push('settled'))
  inbox.add(deltas(16))
  for (const name of ['first', 'second', 'third']) {
    inbox.done(inbox.take())
    await Promise.resolve()
    order.push(name)
  }
  await settled
  assert.deepEqual(order, ['first', 'settled', 'second', 'third'])
  await inbox.settled('both')
})

test('L9: waiting for the client queue does not wait for earlier peer events', async () => {
  const inbox = newInbox(1_000)
  for (let i = 0; i < 100; i++) inbox.add(deltas(32))
  inbox.add(deltas(1, 'fetch'))
  const all = inbox.settled('both')
  const door = inbox.settled('clients')
  inbox.done(inbox.take())
  await door
  while (inbox.length > 0) inbox.done(inbox.take())
  await all
})

test('L5: waiting for the timer queue covers earlier timers only', async () => {
  const inbox = newInbox(1_000)
  inbox.add(tick)
  let settled = 0
  void inbox.settled('timers').then(() => settled++)
  inbox.add(operation)
  const first = inbox.take()
  assert.deepEqual(typesOf(first), ['register', 'tick'])
  assert.equal(settled, 0)
  inbox.add(tick)
  inbox.done(first)
  await Promise.resolve()
  assert.equal(settled, 1)
  let again = 0
  void inbox.settled('timers').then(() => again++)
  await Promise.resolve()
  assert.equal(again, 0)
})

test('L5: due timers share a step', () => {
  const inbox = newInbox(1_000)
  inbox.add(tick)
  inbox.add(tick)
  assert.deepEqual(typesOf(inbox.take()), ['tick', 'tick'])
})
