import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { RegistryEvent } from '@rollcall/core'
import { nodePublicKey, registryIdOf } from '@rollcall/protocol'
import { ManualClock } from '@rollcall/testkit'
import { EventSchema } from '../../../base/answers/src/index.ts'
import { assertConforms } from './support/conforms.ts'
import { EventStream } from './support/event-stream.ts'
import { addEntity, postJson, SIGNATURE, startGateway } from './support/harness.ts'
import { NODE, OTHER_NODE, WALL_MS } from './support/scripted-registry.ts'
import { rejectedUpgrade, SocketClient } from './support/socket-client.ts'
import { until, within } from './support/within.ts'

/** Subscriptions that a node always has: the count of transitions, and the names that services keep in the MCP registry. */
const STANDING = 2

const event = (n: number, change: Partial<RegistryEvent> = {}): RegistryEvent => ({
  cursor: `c${n}`,
  type: 'active',
  atMs: WALL_MS + n,
  name: `Agent ${n}`,
  from: 'inactive',
  to: 'active',
  reason: 'beat',
  homeNode: NODE,
  ...change,
})

test('registry events arrive as server-sent events with their cursor as id', async (t) => {
  const { registry, url } = await startGateway(t, { 'security.cors_origins': ['*'] })
  const id = addEntity(registry, 1)
  const stream = new EventStream(`${url}/v1/events`, { origin: 'http://d.example' })
  await stream.until('the stream to open', () => stream.comments.length === 1)
  assert.match(stream.response?.headers['content-type'] ?? '', /^text\/event-stream/)
  assert.equal(stream.response?.headers['access-control-allow-origin'], '*')
  assert.equal(stream.response?.headers['x-accel-buffering'], 'no')
  await stream.until('the id to resume from', () => stream.bareIds.length === 1)
  assert.deepEqual(stream.bareIds, ['id: c0'])
  registry.emit(event(1, { entityId: id }))
  registry.emit(event(2, { type: 'deregistered' }))
  await stream.until('two events', () => stream.events.length === 2)
  assert.deepEqual(
    stream.events.map(({ id, event }) => [id, event]),
    [
      ['c1', 'active'],
      ['c2', 'deregistered'],
    ],
  )
  assertConforms(EventSchema, stream.events[0]?.data)
  assert.equal(stream.events[0]?.data.entity_id, id)
  assert.deepEqual(
    registry.subscriptions.filter((since) => since !== undefined),
    [],
  )
  stream.close()
  await until('the end of the subscription', () => registry.listeners.size === STANDING)
})

test('a stream resumes after ?since=, and Last-Event-ID takes precedence', async (t) => {
  const { registry, url } = await startGateway(t)
  registry.held = [event(4), event(5)]
  const stream = new EventStream(`${url}/v1/events?since=c1`, { 'last-event-id': 'c3' })
  await stream.until('the held events', () => stream.events.length === 2)
  registry.emit(event(6))
  await stream.until('a live one', () => stream.events.length === 3)
  assert.deepEqual(
    stream.events.map(({ id }) => id),
    ['c4', 'c5', 'c6'],
  )
  const other = new EventStream(`${url}/v1/events?since=c1`)
  await other.until('the held events', () => other.events.length === 2)
  const first = new EventStream(`${url}/v1/events?since=c1`, { 'last-event-id': '' })
  await first.until('the held events', () => first.events.length === 2)
  assert.deepEqual(registry.subscriptions.slice(STANDING), ['c3', 'c1', 'c1'])
  assert.deepEqual([stream.bareIds, other.bareIds], [[], []])
  first.close()
  other.close()
  stream.close()
})

test('a gap event of the registry is forwarded', async (t) => {
  const { registry, url } = await startGateway(t)
  registry.held = [{ cursor: 'c9', type: 'gap', atMs: WALL_MS }]
  const stream = new EventStream(`${url}/v1/events?since=c0`)
  await stream.until('the gap', () => stream.events.length === 1)
  assert.deepEqual([stream.events[0]?.event, stream.events[0]?.id], ['gap', 'c9'])
  stream.close()
})

test('a comment every 15 s keeps the stream open, and a stop closes it', async (t) => {
  const clock = new ManualClock()
  const { url, gateway } = await startGateway(t, {}, { clock })
  const stream = new EventStream(`${url}/v1/events`)
  await stream.until('the stream to open', () => stream.comments.length === 1)
  for (let beat = 2; beat <= 4; beat++) {
    clock.advance(15_000)
    await stream.until('a comment', () => stream.comments.length === beat)
  }
  await within('the stop', gateway.stop())
  await stream.until('the end of the stream', () => stream.hasEnded)
})

test('a slow client receives a gap event and is disconnected, others receive all events', async (t) => {
  const clock = new ManualClock()
  const { registry, url, metrics } = await startGateway(t, { feedBufferBytesMax: 100_000 }, { clock })
  const good = new EventStream(`${url}/v1/events`)
  const slow = new EventStream(`${url}/v1/events`)
  await good.until('the stream to open', () => good.comments.length === 1)
  await slow.until('the stream to open', () => slow.comments.length === 1)
  slow.response?.pause()
  const dropped = () => metrics.counted('dropped_total', { queue: 'events', reason: 'slow_reader' })
  let sent = 0
  for (; dropped() === 0; sent++) {
    registry.emit(event(sent, { name: 'x'.repeat(50_000) }))
    await good.until('the event', () => good.events.length === sent + 1)
  }
  assert.equal(dropped(), 1)
  assert.equal(registry.listeners.size, STANDING + 1)
  slow.response?.resume()
  await slow.until('the end of the stream', () => slow.hasEnded)
  assert.equal(slow.events.at(-1)?.event, 'gap')
  assert.equal(slow.events.at(-1)?.id, undefined)
  // The gap replaces the event that did not fit into the buffer.
  assert.equal(slow.events.length, sent)
  // The received events are complete and in order, so the client can resume.
  slow.events.slice(0, -1).forEach(({ id }, n) => {
    assert.equal(id, `c${n}`)
  })
  good.close()
})

test('one address can use a quarter of the feeds, activity sockets included', async (t) => {
  const { url, ws } = await startGateway(t, { 'limits.event_feeds': 8 })
  const stream = new EventStream(`${url}/v1/events`)
  await stream.until('the stream to open', () => stream.comments.length === 1)
  const socket = await SocketClient.open(`${ws}/v1/ws/activity`)
  const response = await fetch(`${url}/v1/events`)
  assert.equal(response.status, 429)
  assert.ok(response.headers.get('retry-after'))
  assert.equal((await rejectedUpgrade(`${ws}/v1/ws/activity`)).status, 429)
  socket.close()
  await socket.closed
  stream.close()
  let status = 429
  while (status === 429) status = (await rejectedOrOpen(`${url}/v1/events`)).status
  assert.equal(status, 200)
})

test('other addresses can subscribe until the node limit is reached', async (t) => {
  const { url } = await startGateway(t, { 'limits.event_feeds': 8, 'http.trust_proxy': true })
  const streams: EventStream[] = []
  const statusFor = async (address: string): Promise<number> => {
    const stream = new EventStream(`${url}/v1/events`, { 'x-forwarded-for': address })
    streams.push(stream)
    await stream.until('an answer', () => stream.response !== undefined)
    return stream.response?.statusCode ?? 0
  }
  const statuses: number[] = []
  for (const host of [1, 1, 1, 2, 2, 3, 3, 4, 4, 5]) statuses.push(await statusFor(`203.0.113.${host}`))
  assert.deepEqual(statuses, [200, 200, 429, 200, 200, 200, 200, 200, 200, 429])
  for (const stream of streams) stream.close()
})

const rejectedOrOpen = async (url: string): Promise<{ readonly status: number }> => {
  const stream = new EventStream(url)
  await stream.until('an answer', () => stream.response !== undefined)
  const status = stream.response?.statusCode ?? 0
  stream.close()
  return { status }
}

test('an overlong cursor is rejected', async (t) => {
  const { url } = await startGateway(t)
  const response = await fetch(`${url}/v1/events?since=${'x'.repeat(300)}`)
  assert.equal(response.status, 422)
})

test('the activity socket sends events in the documented Zynd format (zynd-wire §7)', async (t) => {
  const { registry, ws, metrics } = await startGateway(t)
  const id = addEntity(registry, 2)
  const client = await SocketClient.open(`${ws}/v1/ws/activity`)
  const connected = await client.next()
  assert.equal(connected.type, 'connected')
  assert.match(String((connected.data as { registry_id: string }).registry_id), /^zns:registry:/)
  registry.emit(event(1, { entityId: id, category: 'finance' }))
  registry.emit(event(2, { type: 'inactive', to: 'inactive' }))
  registry.emit(event(3, { type: 'registered' }))
  registry.emit(event(4, { type: 'deregistered' }))
  assert.deepEqual(await client.next(), {
    type: 'entity_became_active',
    timestamp: new Date(WALL_MS + 1).toISOString(),
    data: { entity_id: id, name: 'Agent 1', category: 'finance', status: 'active', reason: 'beat' },
  })
  const types = [await client.next(), await client.next(), await client.next()].map(({ type }) => type)
  assert.deepEqual(types, ['entity_became_inactive', 'entity_registered', 'entity_deregistered'])
  registry.emit(event(5, { entityId: id, isOwn: true }))
  registry.emit(event(6, { entityId: id, type: 'updated', isOwn: false, homeNode: OTHER_NODE }))
  const gossip = [await client.next(), await client.next(), await client.next(), await client.next()]
  assert.deepEqual(
    gossip.map(({ type }) => type),
    ['entity_became_active', 'gossip_outgoing', 'entity_updated', 'gossip_incoming'],
  )
  const [, outgoing, , incoming] = gossip.map(({ data }) => data)
  const fields = { entity_id: id, name: 'Agent 5', action: 'active', hop_count: 0, direction: 'outgoing' }
  assert.deepEqual(outgoing, { ...fields, home_registry: registryIdOf(nodePublicKey(NODE)) })
  assert.equal((incoming as { home_registry: string }).home_registry, registryIdOf(nodePublicKey(OTHER_NODE)))
  client.send('frames from the client are ignored')
  assert.equal(metrics.gauged('sessions', { kind: 'activity' }), 1)
  client.close()
  await client.closed
  await until('the end of the subscription', () => registry.listeners.size === STANDING)
  assert.equal(metrics.gauged('sessions', { kind: 'activity' }), 0)
})

test('an activity socket whose client does not read is closed with 4429', async (t) => {
  const { registry, ws, metrics } = await startGateway(t, { sendBufferBytesMax: 50_000 })
  const client = await SocketClient.open(`${ws}/v1/ws/activity`)
  await client.next()
  client.ws.pause()
  const dropped = () => metrics.counted('dropped_total', { queue: 'socket_out', reason: 'slow_reader' })
  for (let n = 0; dropped() === 0; n++) {
    registry.emit(event(n, { name: 'x'.repeat(50_000) }))
    await new Promise((resolve) => setImmediate(resolve))
  }
  assert.equal(registry.listeners.size, STANDING)
  client.ws.resume()
  assert.deepEqual(await within('the close', client.closed), { code: 4429, reason: 'rate_limited' })
})

test('the activity socket also reports searches, heartbeats and peers (zynd-wire §7)', async (t) => {
  const clock = new ManualClock(WALL_MS)
  const { registry, url, ws } = await startGateway(t, {}, { clock })
  const id = addEntity(registry, 3)
  const client = await SocketClient.open(`${ws}/v1/ws/activity`)
  await client.next()
  await postJson(`${url}/v1/search`, { query: 'stock news' })
  const timestamp = new Date(WALL_MS).toISOString()
  const search = { result_count: 1, latency_ms: 0, direction: 'outgoing' }
  assert.deepEqual(await client.next(), { type: 'search_outgoing', timestamp, data: search })

  const named = registry.known.get(id)
  assert.ok(named !== undefined)
  registry.knownNames.set('alice/stocks', { ...named, fqan: 'a.example/alice/stocks' })
  await postJson(`${url}/v1/search`, { fqan: 'alice/stocks' })
  const resolved = { fqan: 'a.example/alice/stocks', entity_id: id, action: 'resolved' }
  assert.deepEqual(await client.next(), { type: 'name_resolved', timestamp, data: resolved })
  assert.equal((await client.next()).type, 'search_outgoing')

  const agent = await SocketClient.open(`${ws}/v1/entities/${id}/ws`)
  const beat = JSON.stringify({ timestamp, signature: SIGNATURE })
  agent.send(beat)
  assert.deepEqual(await client.next(), {
    type: 'entity_heartbeat',
    timestamp,
    data: { entity_id: id, status: 'active' },
  })
  registry.onBeat = () => ({ outcome: 'duplicate', message: '', status: 'active', nextExpectedMs: 1 })
  agent.send(beat)
  await until('the second beat', () => registry.beats.length === 2)

  const other = { registry_id: registryIdOf(nodePublicKey(OTHER_NODE)), name: 'node-b', address: 'http://a.example' }
  registry.isOtherConnected = false
  clock.advance(1_000)
  const { type, data } = await client.next()
  assert.deepEqual([type, data], ['peer_disconnected', other])
  registry.isOtherConnected = true
  clock.advance(1_000)
  assert.equal((await client.next()).type, 'peer_connected')
  agent.close()
  client.close()
  await client.closed
})

test('the activity socket samples heartbeats, and the bus ignores them without subscribers', async (t) => {
  const clock = new ManualClock(WALL_MS)
  const { registry, ws, metrics } = await startGateway(t, {}, { clock })
  const id = addEntity(registry, 3)
  const agent = await SocketClient.open(`${ws}/v1/entities/${id}/ws`)
  const beat = JSON.stringify({ timestamp: new Date(WALL_MS).toISOString(), signature: SIGNATURE })
  agent.send(beat)
  await until('the first beat', () => registry.beats.length === 1)
  const client = await SocketClient.open(`${ws}/v1/ws/activity`)
  await client.next()
  for (let n = 0; n < 25; n++) agent.send(beat)
  const left = () => metrics.counted('dropped_total', { queue: 'activity', reason: 'sampled' })
  await until('all beats', () => left() === 5)
  for (let n = 0; n < 20; n++) assert.equal((await client.next()).type, 'entity_heartbeat')
  clock.advance(1_000)
  agent.send(beat)
  assert.equal((await client.next()).type, 'entity_heartbeat')
  agent.close()
  client.close()
  await client.closed
})
