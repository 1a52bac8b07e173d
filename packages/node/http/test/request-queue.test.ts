import assert from 'node:assert/strict'
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { once } from 'node:events'
import { connect } from 'node:net'
import { describe, test } from 'node:test'
import { ANONYMOUS } from '@rollcall/core'
import { ManualClock } from '@rollcall/testkit'
import { accepting, registration, startGateway, systemClock } from '../../gateway/test/support/harness.ts'
import { nodeSigner } from '../../gateway/test/support/keys.ts'
import { CALLER_HEADER, statementWriter } from '../src/callers/forwarded-caller.ts'
import { type RequestKind, RequestQueue } from '../src/server/request-queue.ts'

describe('the request queue', () => {
  test('lets a limited crowd of upgrades wait, for which it rejects no request', () => {
    const clock = new ManualClock()
    const queue = new RequestQueue(clock)
    const entered = Array.from({ length: 10_010 }, () => queue.enterUpgrade(() => undefined))
    // The first one has run at once.
    assert.equal(entered.indexOf(false), 10_001)
    queue.enter('reader', () => undefined)
    clock.advance(2_000)
    assert.deepEqual([queue.rejects('reader', 'reads'), queue.rejects('other', 'writes')], [false, false])
  })

  test('runs requests in the order of arrival, for a few milliseconds per iteration of the event loop', async () => {
    const clock = new ManualClock()
    const queue = new RequestQueue(clock)
    const done: number[] = []
    const run = (number: number): void => {
      done.push(number)
      clock.advance(2.4)
    }
    for (const number of [1, 2, 3, 4, 5]) queue.enter('one', () => run(number))
    const seen: number[] = []
    while (done.length < 5) {
      await new Promise((resolve) => setImmediate(resolve))
      seen.push(done.length)
    }
    assert.deepEqual(done, [1, 2, 3, 4, 5])
    assert.deepEqual(seen, [3, 5])
  })

  test('starts quick requests in large groups, and slow ones alone, also if they work after an await', async () => {
    const groupsOf = async (workMs) => {
      const clock = new ManualClock()
      const queue = new RequestQueue(clock)
      const groups = [0]
      const run = async () => {
        groups[groups.length - 1]++
        await null
        await null
        clock.advance(workMs)
      }
      for (let count = 0; count < 100; count++) queue.enter('one', run)
      while (groups.push(0) < 5) await new Promise(setImmediate)
      return groups.slice(0, 4)
    }
    assert.deepEqual(await groupsOf(0.1), [1, 8, 32, 32])
    assert.deepEqual(await groupsOf(5), [1, 8, 1, 1])
  })

  test('rejects reads while requests wait for long, and writes only when all reads are rejected', () => {
    const clock = new ManualClock()
    const queue = new RequestQueue(clock)
    const rejected = (kind: RequestKind) =>
      Array.from({ length: 100 }, () => queue.rejects('one', kind)).filter(Boolean).length
    const shares = () => [rejected('reads'), rejected('writes')]
    queue.enter('one', () => {})
    clock.advance(10_000)
    assert.deepEqual(shares(), [0, 0], 'no request is waiting')
    for (let count = 0; count < 100; count++) queue.enter('one', () => {})
    clock.advance(500)
    assert.deepEqual(shares(), [0, 0])
    clock.advance(250)
    assert.deepEqual(shares(), [50, 0])
    clock.advance(250)
    assert.deepEqual(shares(), [100, 0])
    clock.advance(250)
    assert.deepEqual(shares(), [100, 50])
  })

  /** Each request takes 1 ms. `turn` returns the callers whose requests ran in the next iteration. */
  const flooded = (count) => {
    const clock = new ManualClock()
    const queue = new RequestQueue(clock)
    const ran = []
    const send = (caller) =>
      queue.enter(caller, () => {
        ran.push(caller)
        clock.advance(1)
      })
    const turn = async () => {
      ran.length = 0
      await new Promise(setImmediate)
      return ran.join(' ')
    }
    for (let sent = 0; sent < count; sent++) send('flood')
    return { clock, queue, send, turn }
  }

  test('runs the request of another caller before a flood goes on, and keeps the turns of the flood short for a while', async () => {
    const { clock, send, turn } = flooded(100)
    assert.equal(await turn(), 'flood flood flood flood')
    send('other')
    assert.deepEqual([await turn(), await turn()], ['other flood', 'flood'])
    clock.advance(100)
    assert.equal(await turn(), 'flood flood flood flood')
  })

  test('gives each of many callers a turn before any gets a second one', async () => {
    const { send, turn } = flooded(100)
    for (const caller of 'aabbccddee') send(caller)
    assert.deepEqual([await turn(), await turn(), await turn()], ['flood a b c', 'd e flood a', 'b c d e'])
  })

  test('rejects the requests of a flood, and not those of another caller', async () => {
    const { clock, queue, turn } = flooded(100)
    const rejected = (kind) => ['flood', 'other'].filter((caller) => queue.rejects(caller, kind))
    await turn()
    assert.deepEqual(rejected('reads'), [])
    clock.advance(2_000)
    await turn()
    assert.deepEqual([rejected('reads'), rejected('writes')], [['flood'], ['flood']])
  })

  test('rejects nobody after a pause of the machine while at most 32 requests wait', () => {
    const { clock, queue, send } = flooded(33)
    const rejected = () => ['flood', 'other'].filter((caller) => queue.rejects(caller, 'reads'))
    clock.advance(5_000)
    assert.deepEqual(rejected(), [])
    send('third')
    assert.deepEqual(rejected(), ['flood', 'other'])
  })

  test('rejects a new caller when many callers with one request each wait for long', () => {
    const { clock, queue, send } = flooded(0)
    for (let caller = 0; caller < 100; caller++) send(String(caller))
    clock.advance(1_000)
    assert.equal(queue.rejects('new', 'reads'), true)
  })

  test('puts off requests while clients connect, but not for ever', async () => {
    const { clock, queue, turn } = flooded(100)
    await turn()
    const turns = []
    while (turns.length < 6) {
      clock.advance(turns.length < 3 ? 10 : 3)
      queue.noteConnection()
      turns.push(await turn())
    }
    assert.deepEqual([...turns.map(Boolean), Boolean(await turn())], [false, false, true, true, false, false, true])
  })
})

test('an overloaded node answers 503 with Retry-After, but serves probes, pages and holders of a token', async (t) => {
  let [nowMs, searches] = [0, 0]
  const clock = { ...systemClock, monotonicMs: () => nowMs }
  const { gateway, registry } = await startGateway(t, {}, { clock })
  const { overloaded } = registry.cluster.finders
  assert.equal(overloaded(), undefined)
  const search = { method: 'GET', url: '/v1/search?q=x' } as const
  const authorization = 'Bearer read-only'
  // The tenth search takes two seconds. The others still wait when further requests arrive.
  const later = new Promise<Awaited<ReturnType<typeof gateway.inject>>[]>((resolve) => {
    registry.onSearch = () => {
      if (++searches !== 10) return undefined
      nowMs += 2_000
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
  const first = await Promise.all(Array.from({ length: 200 }, () => gateway.inject(search)))
  assert.deepEqual(new Set(first.map(({ statusCode }) => statusCode)), new Set([200]))
  const responses = await later
  assert.deepEqual(
    responses.map(({ statusCode }) => statusCode),
    [503, 503, 200, 200, 200],
  )
  assert.equal(responses[0]?.headers['retry-after'], '5')
  assert.equal(responses[0]?.json().error, 'overloaded')
  assert.equal(overloaded(), 'it has rejected requests')
  nowMs += 300_000
  assert.equal(overloaded(), undefined)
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
  const head = 'POST /v1/search HTTP/1.1\r\nhost: localhost\r\nexpect: 100-continue\r\ncontent-length: 2\r\n\r\n'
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

test('a busy node accepts waiting connections one after the other', async (t) => {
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
  assert.ok(gapsMs.toSorted((a, b) => a - b)[4] === 0, `milliseconds between connections: ${gapsMs}`)
})

test('a node holds back the refusals of a flood, and serves another caller meanwhile', async (t) => {
  const clock = new ManualClock()
  const { gateway } = await startGateway(t, { 'limits.reads_per_address_per_minute': 1 }, { clock })
  const search = (remoteAddress) => gateway.inject({ method: 'GET', url: '/v1/search?q=x', remoteAddress })
  await search('192.0.2.1')
  let refused = 0
  const answers = Array.from({ length: 100 }, () => search('192.0.2.1').finally(() => refused++))
  await answers[24]
  assert.equal((await search('192.0.2.2')).statusCode, 200)
  assert.equal((await search('192.0.2.2')).statusCode, 429, 'its first refusal is not held back')
  assert.equal(refused, 25)
  clock.advance(2_000)
  assert.deepEqual(new Set((await Promise.all(answers)).map(({ statusCode }) => statusCode)), new Set([429]))
  for (const _ of [1, 2]) assert.equal((await search('192.0.2.1')).statusCode, 429, 'the next ones are not held back')
})

test('the callers of an edge node have a line each, and the flood of one does not delay the first refusal of another', async (t) => {
  const clock = new ManualClock()
  const { gateway } = await startGateway(t, { 'limits.reads_per_address_per_minute': 0 }, { clock })
  const statementOf = statementWriter(nodeSigner, clock)
  const search = (address) => {
    const headers = { [CALLER_HEADER]: statementOf({ principal: ANONYMOUS, address, isDenied: false }) }
    return gateway.inject({ method: 'GET', url: '/v1/search?q=x', headers })
  }
  const addresses = ['192.0.2.1', '192.0.2.2']
  for (const address of addresses) assert.equal((await search(address)).statusCode, 200)
  const refused = [0, 0]
  const floods = addresses.map((address, at) =>
    Array.from({ length: 550 }, async () => {
      if ((await search(address)).statusCode === 503) refused[at]++
    }),
  )
  await Promise.all(floods[0].slice(0, 500))
  assert.deepEqual(refused, [25, 1])
  clock.advance(2_000)
  await Promise.all(floods.flat())
  assert.ok(refused[1] > 1, 'its further refusals were held back')
})

test('callers behind one address have a line each if they have tokens', async (t) => {
  const { gateway, registry } = await startGateway(t)
  let searches = 0
  const search = (headers) => gateway.inject({ method: 'GET', url: '/v1/search?q=x', headers })
  registry.onSearch = () => {
    searches++
  }
  const flood = Array.from({ length: 400 }, () => search({}))
  await search({ authorization: 'Bearer read-only' })
  const before = searches
  await Promise.all(flood)
  assert.ok(before < 100, `${before} searches ran first`)
})

test('a sudden flood of reads without a token is rejected before any of them is late, and a write is not', async (t) => {
  const { gateway, log } = await startGateway(t, {}, { clock: { ...systemClock, monotonicMs: () => 0 } })
  const search = () => gateway.inject({ method: 'GET', url: '/v1/search?q=x' })
  await search()
  const reads = Array.from({ length: 520 }, search)
  const write = gateway.inject({ method: 'POST', url: '/v1/entities', payload: registration(1) })
  const codes = (await Promise.all(reads)).map(({ statusCode }) => statusCode)
  assert.deepEqual([codes[499], codes[519], (await write).statusCode], [200, 503, 201])
  const warned = log.lines.filter(({ level }) => level === 'warn').map(({ fields }) => fields.address)
  assert.deepEqual(warned, ['127.0.0.1'], 'the log names the sender once')
})

test('a caller with a token may begin more than 500 requests at once', async (t) => {
  const clock = { ...systemClock, monotonicMs: () => 0 }
  const { gateway } = await startGateway(t, {}, { clock, authenticator: accepting({ mine: 'search' }) })
  const search = () =>
    gateway.inject({ method: 'GET', url: '/v1/search?q=x', headers: { authorization: 'Bearer mine' } })
  await search()
  const answers = await Promise.all(Array.from({ length: 520 }, search))
  assert.deepEqual(new Set(answers.map(({ statusCode }) => statusCode)), new Set([200]))
})
