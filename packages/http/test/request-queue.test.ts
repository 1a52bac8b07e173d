import assert from 'node:assert/strict'
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { once } from 'node:events'
import { connect } from 'node:net'
import { describe, test } from 'node:test'
import { ManualClock } from '@rollcall/testkit'
import { registration, startGateway, systemClock } from '../../gateway/test/support/harness.ts'
import { type RequestKind, RequestQueue } from '../src/server/request-queue.ts'

describe('the request queue', () => {
  test('runs requests in the order of arrival, for a few milliseconds per iteration of the event loop', async () => {
    const clock = new ManualClock()
    const queue = new RequestQueue(clock)
    const done: number[] = []
    const run = (number: number): void => {
      done.push(number)
      clock.advance(2.4)
    }
    for (const number of [1, 2, 3, 4, 5]) queue.enter(() => run(number))
    const seen: number[] = []
    while (done.length < 5) {
      await new Promise((resolve) => setImmediate(resolve))
      seen.push(done.length)
    }
    assert.deepEqual(done, [1, 2, 3, 4, 5])
    assert.deepEqual(seen, [3, 5])
  })

  test('starts quick requests in large groups, and slow ones alone, also if they work after an await', async () => {
    const groupsOf = async (workMs, turnsWithConnection = 0) => {
      const clock = new ManualClock()
      const queue = new RequestQueue(clock)
      const groups = [0]
      const run = async () => {
        groups[groups.length - 1]++
        await null
        await null
        clock.advance(workMs)
      }
      for (let count = 0; count < 100; count++) queue.enter(run)
      for (let turn = 0; groups.push(0) < 5; turn++) {
        if (turn < turnsWithConnection) queue.noteConnection()
        await new Promise((resolve) => setImmediate(resolve))
      }
      return groups.slice(0, 4)
    }
    assert.deepEqual(await groupsOf(0.1), [1, 8, 32, 32])
    assert.deepEqual(await groupsOf(5), [1, 8, 1, 1])
    assert.deepEqual(await groupsOf(0.1, 2), [1, 2, 8, 32], 'groups are smaller only while clients connect')
  })

  test('rejects reads while requests wait for long, and writes only when all reads are rejected', () => {
    const clock = new ManualClock()
    const queue = new RequestQueue(clock)
    const rejected = (kind: RequestKind) =>
      Array.from({ length: 100 }, () => queue.rejects(kind)).filter(Boolean).length
    const shares = () => [rejected('reads'), rejected('writes')]
    queue.enter(() => {})
    clock.advance(10_000)
    assert.deepEqual(shares(), [0, 0], 'no request is waiting')
    queue.enter(() => {})
    clock.advance(500)
    assert.deepEqual(shares(), [0, 0])
    clock.advance(250)
    assert.deepEqual(shares(), [50, 0])
    clock.advance(250)
    assert.deepEqual(shares(), [100, 0])
    clock.advance(250)
    assert.deepEqual(shares(), [100, 50])
  })
})

test('an overloaded node answers 503 with Retry-After, but serves probes, pages and holders of a token', async (t) => {
  // Two seconds pass between any two events.
  let nowMs = 0
  const clock = { ...systemClock, monotonicMs: () => (nowMs += 2_000) }
  const { gateway, registry } = await startGateway(t, {}, { clock })
  const search = { method: 'GET', url: '/v1/search?q=x' } as const
  const authorization = 'Bearer read-only'
  // While the first search runs, the second one waits, and further requests arrive.
  const later = new Promise<Awaited<ReturnType<typeof gateway.inject>>[]>((resolve) => {
    registry.onSearch = () => {
      registry.onSearch = () => undefined
      const requests = [
        gateway.inject(search),
        gateway.inject({ method: 'POST', url: '/v1/entities', payload: registration(1) }),
        gateway.inject({ method: 'GET', url: '/health' }),
        gateway.inject({ method: 'GET', url: '/' }),
        gateway.inject({ ...search, headers: { authorization } }),
      ]
      resolve(Promise.all(requests))
      return undefined
    }
  })
  const first = await Promise.all([gateway.inject(search), gateway.inject(search)])
  const responses = [...first, ...(await later)]
  assert.deepEqual(
    responses.map(({ statusCode }) => statusCode),
    [200, 200, 503, 503, 200, 200, 200],
  )
  assert.equal(responses[2]?.headers['retry-after'], '5')
  assert.equal(responses[2]?.json().error, 'overloaded')
})

test('requests whose bodies arrive together still run in turn', async (t) => {
  let nowMs = 0
  const clock = { ...systemClock, monotonicMs: () => (nowMs += 10) }
  const { port, registry } = await startGateway(t, {}, { clock })
  let iteration = 0
  let isRunning = true
  const count = (): void => {
    iteration++
    if (isRunning) setImmediate(count)
  }
  count()
  const ranIn: number[] = []
  registry.onSearch = () => {
    ranIn.push(iteration)
    return undefined
  }
  const sockets = Array.from({ length: 10 }, () => connect(port, '127.0.0.1'))
  t.after(() => {
    for (const socket of sockets) socket.destroy()
  })
  const head = 'POST /v1/search HTTP/1.1\r\nhost: x\r\nexpect: 100-continue\r\ncontent-length: 2\r\n\r\n'
  // The node answers `100 Continue` when it has read the head.
  const continued = sockets.map((socket) => once(socket, 'data'))
  for (const socket of sockets) socket.write(head)
  await Promise.all(continued)
  const answers = sockets.map((socket) => once(socket, 'data'))
  for (const socket of sockets) socket.write('{}')
  await Promise.all(answers)
  isRunning = false
  assert.equal(new Set(ranIn).size, 10)
})

test('a busy node accepts a waiting connection after each millisecond of requests', async (t) => {
  let nowMs = 0
  const { gateway, port, registry } = await startGateway(t, {}, { clock: { ...systemClock, monotonicMs: () => nowMs } })
  const acceptedMs = []
  const onAccepted = ({ socket }) => socket.localPort === port && acceptedMs.push(nowMs)
  subscribe('net.server.socket', onAccepted)
  t.after(() => unsubscribe('net.server.socket', onAccepted))
  const sockets = []
  registry.onSearch = () => {
    while (sockets.length < 10) sockets.push(connect(port, '127.0.0.1').end())
    nowMs++
  }
  const searchUntilAllAreAccepted = async () => {
    while (acceptedMs.length < 10) {
      const { statusCode } = await gateway.inject({ method: 'GET', url: '/v1/search?q=x' })
      assert.equal(statusCode, 200)
      assert.ok(nowMs < 10_000, 'the connections were never accepted')
    }
  }
  await Promise.all(Array.from({ length: 50 }, searchUntilAllAreAccepted))
  const gapsMs = acceptedMs.slice(1).map((ms, at) => ms - acceptedMs[at])
  // The median, because a busy kernel may deliver a connection late.
  assert.ok(gapsMs.toSorted((a, b) => a - b)[4] <= 1, `milliseconds between connections: ${gapsMs}`)
})
