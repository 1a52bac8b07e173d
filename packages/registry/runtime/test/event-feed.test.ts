import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { RegistryEvent } from '@rollcall/core'
import { ManualClock } from '@rollcall/testkit'
import { EventFeed } from '../src/api/event-feed.ts'
import { Agent } from './support/agent.ts'
import { TestCluster } from './support/cluster.ts'
import { shareHiddenClass } from './support/hidden-class.ts'

const feedOf = (events: number) => {
  const clock = new ManualClock()
  const feed = new EventFeed({ clock, max: 500, run: '7' })
  const publish = (): void => feed.publish({ type: 'updated', atMs: 0 })
  for (let i = 0; i < events; i++) publish()
  return { clock, feed, publish }
}

test('past events are delivered in pages, followed by those that occur meanwhile', () => {
  const { clock, feed, publish } = feedOf(450)
  const received: RegistryEvent[] = []
  feed.subscribe({ since: '7-0', listener: (event) => received.push(event) })
  assert.equal(received.length, 200)
  publish()
  clock.advance(1)
  clock.advance(1)
  publish()
  assert.deepEqual(
    received.map(({ cursor }) => cursor),
    Array.from({ length: 452 }, (_, i) => `7-${i + 1}`),
  )
})

test('a gap event replaces past events that the buffer no longer holds', () => {
  const { feed } = feedOf(1_000)
  for (const since of ['7-0', '7-x', '0-0']) {
    const received: RegistryEvent[] = []
    feed.subscribe({ since, listener: (event) => received.push(event) })
    assert.deepEqual([received[0]?.type, received[0]?.cursor, received[1]?.cursor], ['gap', '7-500', '7-501'])
  }
})

test('a subscriber that leaves during the replay receives nothing more', () => {
  const { clock, feed, publish } = feedOf(450)
  let received = 0
  const unsubscribe = feed.subscribe({ since: '7-0', listener: () => received++ })
  unsubscribe()
  clock.advance(1)
  publish()
  assert.equal(received, 200)
})

test('events of one kind share a hidden class', () => {
  const { feed } = feedOf(10)
  const received: RegistryEvent[] = []
  feed.subscribe({ since: '7-0', listener: (event) => received.push(event) })
  assert.ok(shareHiddenClass(received[8], received[9]))
})

test('the cursor of another node causes a gap and no past events, also if both nodes started at the same time', async () => {
  const cluster = new TestCluster(2)
  const [one, other] = [cluster.node(0), cluster.node(1)]
  // The first node needs a millisecond to start.
  other.clock.stepWall(-1)
  await cluster.start()
  try {
    await one.register(new Agent(1))
    await cluster.pass(1_000)
    const types: string[] = []
    other.registry.events.subscribe({ since: one.registry.events.cursor, listener: ({ type }) => types.push(type) })
    assert.deepEqual(types, ['gap'])
    await other.register(new Agent(2))
    assert.deepEqual(types, ['gap', 'registered'])
  } finally {
    await cluster.stop()
  }
})
