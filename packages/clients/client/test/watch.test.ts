/** Tests the event feed with simulated streams. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock, SeededRandom } from '@rollcall/testkit'
import type { TransitionEvent } from '../src/answers.ts'
import { RollcallClient } from '../src/client.ts'
import { type WatchOptions, watchEvents } from '../src/watch.ts'

const event = (cursor: string, id = 'zns:1'): string =>
  `id: ${cursor}\nevent: active\ndata: ${JSON.stringify({ cursor, type: 'active', entity_id: id })}\n\n`

/** Simulated connection: its text, and `stays` if it remains open. */
type Script = { readonly text: string; readonly stays?: true } | 'rejected' | 'lost'

interface Setup {
  readonly asked: string[]
  readonly clock: ManualClock
  next(): Promise<TransitionEvent | undefined>
  end(): Promise<void>
}

function setUp(scripts: readonly Script[], registries = ['http://a', 'http://b'], options: WatchOptions = {}): Setup {
  const clock = new ManualClock()
  const asked: string[] = []
  const fetch = async (url: string, init: RequestInit): Promise<Response> => {
    asked.push(url)
    const script = scripts[asked.length - 1] ?? 'lost'
    if (script === 'lost') throw new TypeError('fetch failed')
    if (script === 'rejected') return Response.json({ error: 'validation_failed', message: 'no' }, { status: 422 })
    const body = new ReadableStream<Uint8Array>({
      start: (controller) => {
        controller.enqueue(new TextEncoder().encode(script.text))
        if (script.stays === undefined) controller.close()
        init.signal?.addEventListener('abort', () => controller.error(init.signal?.reason))
      },
    })
    return new Response(body)
  }
  const events = watchEvents({ fetch, clock, random: new SeededRandom(1) }, registries, options)
  return {
    asked,
    clock,
    end: async () => {
      await events.return(undefined)
    },
    next: async () => {
      let settled = false
      const next = events.next()
      void Promise.allSettled([next]).then(() => {
        settled = true
      })
      for (let steps = 0; !settled && steps < 500; steps++) {
        // Streams need several event loop iterations. Advance the time only when nothing else is pending.
        await clock.advanceAsync(steps % 20 === 19 ? (clock.nextDelayMs() ?? 0) : 0)
      }
      assert.ok(settled, `nothing came after ${asked.join(', ')}`)
      return (await next).value
    },
  }
}

test('a closed feed resumes at the same node after the last event', async () => {
  const feed = setUp([{ text: event('r-1') + event('r-2') }, { text: event('r-3'), stays: true }])
  assert.equal((await feed.next())?.cursor, 'r-1')
  assert.equal((await feed.next())?.cursor, 'r-2')
  assert.equal((await feed.next())?.cursor, 'r-3')
  assert.deepEqual(feed.asked, ['http://a/v1/events', 'http://a/v1/events?since=r-2'])
  await feed.end()
})

test('the feed moves to the next node if reconnecting fails', async () => {
  const feed = setUp([{ text: event('r-1') }, 'lost', { text: event('s-9'), stays: true }])
  await feed.next()
  assert.equal((await feed.next())?.cursor, 's-9')
  assert.deepEqual(feed.asked.slice(1), ['http://a/v1/events?since=r-1', 'http://b/v1/events?since=r-1'])
  await feed.end()
})

test('a connection lost before its first event causes a gap event', async () => {
  const feed = setUp([{ text: ': connected\n\n' }, { text: event('r-7'), stays: true }])
  assert.equal((await feed.next())?.type, 'gap')
  assert.equal((await feed.next())?.cursor, 'r-7')
  await feed.end()
})

test('an event that was cut off is received again', async () => {
  const text = event('r-1') + event('r-2').slice(0, -1)
  const feed = setUp([{ text }, { text: event('r-2'), stays: true }])
  assert.equal((await feed.next())?.cursor, 'r-1')
  assert.equal((await feed.next())?.cursor, 'r-2')
  assert.equal(feed.asked[1], 'http://a/v1/events?since=r-1')
  await feed.end()
})

test('a cursor without an event is used', async () => {
  const feed = setUp([{ text: 'id: r-4\n\n' }, { text: event('r-5'), stays: true }])
  assert.equal((await feed.next())?.cursor, 'r-5')
  assert.equal(feed.asked[1], 'http://a/v1/events?since=r-4')
  await feed.end()
})

test('the feed of a slow reader resumes without a gap', async () => {
  const text = `${event('r-1')}event: gap\ndata: {"type":"gap","reason":"slow_reader"}\n\n`
  const feed = setUp([{ text }, { text: event('r-2'), stays: true }])
  assert.equal((await feed.next())?.cursor, 'r-1')
  assert.equal((await feed.next())?.cursor, 'r-2')
  await feed.end()
})

test('the entity filter returns events of this entity, and gaps', async () => {
  const gap = 'id: r-0\nevent: gap\ndata: {"cursor":"r-0","type":"gap"}\n\n'
  const scripts = [{ text: gap + event('r-1', 'zns:2') + event('r-2'), stays: true }] as const
  const feed = setUp(scripts, ['http://a'], { entity: 'zns:1', since: 'q-1' })
  assert.equal((await feed.next())?.type, 'gap')
  assert.equal((await feed.next())?.cursor, 'r-2')
  await feed.end()
})

test('Liveness that lies: a feed without data times out, although the connection is open', async () => {
  const feed = setUp([
    { text: event('r-1'), stays: true },
    { text: event('r-2'), stays: true },
  ])
  await feed.next()
  assert.equal((await feed.next())?.cursor, 'r-2')
  assert.equal(feed.clock.monotonicMs() >= 90_000, true)
  await feed.end()
})

test('a rejected request throws and is not retried', async () => {
  const feed = setUp(['rejected'])
  await assert.rejects(feed.next(), { code: 'validation_failed' })
})

test('requests after an event go to the node that sent it', async () => {
  const asked: string[] = []
  const fetch = async (url: string): Promise<Response> => {
    asked.push(url)
    if (asked.length === 1) throw new TypeError('fetch failed')
    return url.endsWith('/events') ? new Response(event('r-1')) : Response.json({})
  }
  const client = new RollcallClient({ registries: ['http://a', 'http://b'], fetch })
  await client.info()
  for await (const _ of client.watch()) break
  await client.info()
  assert.deepEqual(asked, ['http://a/v1/info', 'http://b/v1/info', 'http://a/v1/events', 'http://a/v1/info'])
})
