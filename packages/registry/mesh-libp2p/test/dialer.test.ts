import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { type NodeId, nodeIdOf } from '@rollcall/protocol'
import { CountingMetrics, ManualClock, SeededRandom } from '@rollcall/testkit'
import { parseAddress } from '../src/addresses.ts'
import { Dialer, type DialOutcome } from '../src/dialer.ts'
import { DEFAULT_LIMITS, type MeshLimits, TICK_MS } from '../src/settings.ts'
import type { KnownPeer } from '../src/targets.ts'
import { silentLog } from './support.ts'

const ids = Array.from({ length: 200 }, (_, i) => nodeIdOf(new SeededRandom(i).bytes(32))).sort()

/** Ids in ascending order of `n`. */
const idOf = (n: number): NodeId => ids[n] ?? assert.fail(`there is no id ${n}`)

const addressOf = (n: number): string => `/ip4/10.0.0.${n}/tcp/9001/ws`
const FAILED: DialOutcome = { kind: 'failed', reason: 'unreachable' }

/** Dialer in simulated time. `answer` determines the outcome of its dials. */
class Bench {
  readonly clock = new ManualClock()
  readonly metrics = new CountingMetrics()
  readonly connected = new Set<NodeId>()
  readonly dials: {
    readonly atMs: number
    readonly addresses: readonly string[]
    readonly peer: NodeId | undefined
  }[] = []
  readonly dialer: Dialer
  readonly warnings: string[] = []
  answer: (peer: NodeId | undefined, addresses: readonly string[]) => DialOutcome = () => FAILED

  constructor(
    self: NodeId,
    join: readonly string[],
    limits: Partial<MeshLimits> = {},
    remembered: readonly KnownPeer[] = [],
  ) {
    const parsed = join.map((text) => {
      const address = parseAddress(text)
      assert.ok(!('problem' in address))
      return address
    })
    const { clock, metrics } = this
    const random = new SeededRandom('dialer')
    this.dialer = new Dialer(
      {
        self,
        clock,
        metrics,
        random,
        log: { ...silentLog, warn: (message) => void this.warnings.push(message) },
        limits: { ...DEFAULT_LIMITS, ...limits },
        dial: async (addresses, peer) => {
          this.dials.push({ atMs: clock.monotonicMs(), addresses, peer })
          const outcome = this.answer(peer, addresses)
          if (outcome.kind === 'connected') this.connected.add(outcome.peer)
          return outcome
        },
      },
      parsed,
      remembered,
    )
  }

  /** Advances time and calls `tick` every `TICK_MS`. */
  async pass(ms: number): Promise<void> {
    for (let passedMs = 0; passedMs < ms; passedMs += TICK_MS) {
      this.dialer.tick(this.connected)
      await this.clock.advanceAsync(TICK_MS)
    }
  }

  gapsMs(): number[] {
    return this.dials.slice(1).map(({ atMs }, i) => atMs - (this.dials[i]?.atMs ?? 0))
  }
}

describe('dial loop (G5)', () => {
  it('never stops dialing an address: at once, then soon again, then every few seconds', async () => {
    const bench = new Bench(idOf(1), [addressOf(1)])
    await bench.pass(3_600_000)
    const gaps = bench.gapsMs()
    assert.equal(bench.dials[0]?.atMs, 0)
    assert.ok(
      gaps.slice(0, 4).every((gapMs) => gapMs >= 500 && gapMs <= 1_000 + TICK_MS),
      String(gaps.slice(0, 4)),
    )
    assert.ok(gaps.every((gapMs) => gapMs <= 5_000 + TICK_MS))
    const last = gaps.slice(-20)
    assert.ok(
      last.every((gapMs) => gapMs >= 2_500),
      String(last),
    )
    assert.ok(new Set(last).size > 5, 'jittered')
  })

  it('dials many unreachable peers at most a minute apart, at a bounded total rate', async () => {
    const bench = new Bench(idOf(0), [])
    for (let n = 1; n < ids.length; n++) bench.dialer.learn(idOf(n), [addressOf(n)])
    await bench.pass(1_200_000)
    const late = bench.dials.filter(({ atMs }) => atMs >= 600_000)
    const perSecond = late.length / 600
    assert.ok(perSecond > 3 && perSecond < 6, `${perSecond} dials a second`)
    for (const peer of ids.slice(1)) {
      const times = late.filter((dial) => dial.peer === peer).map(({ atMs }) => atMs)
      assert.ok(times.every((atMs, i) => i === 0 || atMs - (times[i - 1] ?? 0) <= 60_000 + TICK_MS))
    }
  })

  it('does not dial while connected, and dials soon after the connection is lost', async () => {
    const bench = new Bench(idOf(1), [addressOf(2)])
    bench.answer = () => ({ kind: 'connected', peer: idOf(2) })
    await bench.pass(60_000)
    assert.equal(bench.dials.length, 1)
    bench.dialer.reached(idOf(2))
    bench.connected.clear()
    const lostAtMs = bench.clock.monotonicMs()
    await bench.pass(2_000)
    const againAfterMs = (bench.dials[1]?.atMs ?? Number.POSITIVE_INFINITY) - lostAtMs
    assert.ok(againAfterMs >= 500 && againAfterMs <= 1_000 + TICK_MS, `${againAfterMs} ms`)
  })

  it('increases the delay for a peer whose connections never carry gossip', async () => {
    const bench = new Bench(idOf(1), [addressOf(2)])
    bench.answer = () => ({ kind: 'connected', peer: idOf(2) })
    for (let i = 0; i < 1_000; i++) {
      await bench.pass(2_000)
      bench.connected.clear()
    }
    assert.ok(
      bench
        .gapsMs()
        .slice(-10)
        .every((gapMs) => gapMs >= 30_000),
    )
  })

  it('lets the lesser id dial first, and dials itself after a second', async () => {
    const smaller = new Bench(idOf(1), [`${addressOf(2)}/p2p/${idOf(2)}`])
    const larger = new Bench(idOf(3), [`${addressOf(2)}/p2p/${idOf(2)}`])
    await smaller.pass(400)
    await larger.pass(2_000)
    assert.equal(smaller.dials[0]?.atMs, 0)
    assert.ok((larger.dials[0]?.atMs ?? 0) >= 1_000)
    assert.equal(larger.dials[0]?.peer, idOf(2))
  })

  it('removes its own address, but retries a DNS name at a low rate', async () => {
    const bench = new Bench(idOf(1), [addressOf(1), '/dns4/nodes/tcp/9001/ws', `${addressOf(9)}/p2p/${idOf(1)}`])
    bench.answer = () => ({ kind: 'self' })
    await bench.pass(600_000)
    const byName = bench.dials.filter(({ addresses }) => addresses[0]?.startsWith('/dns4'))
    assert.equal(bench.dials.length - byName.length, 2, 'each of the others once')
    assert.ok(byName.length >= 10 && byName.length <= 21, `${byName.length} in ten minutes`)
    assert.deepEqual(bench.dialer.problems(bench.connected), [])
  })

  it('removes known own addresses before it dials them', async () => {
    const bench = new Bench(idOf(1), [addressOf(1), addressOf(2)])
    bench.dialer.dropOwn([addressOf(1)])
    await bench.pass(400)
    assert.deepEqual(
      bench.dials.map(({ addresses }) => addresses[0]),
      [addressOf(2)],
    )
  })

  it('records the peer at an address even if the second connection was rejected', async () => {
    const bench = new Bench(idOf(1), [addressOf(2)])
    bench.connected.add(idOf(2))
    bench.answer = (_peer, [address]) => {
      bench.dialer.answered(address ?? '', idOf(2))
      return FAILED
    }
    await bench.pass(60_000)
    assert.equal(bench.dials.length, 1)
  })

  it('finds a new peer at the address of a former one', async () => {
    const bench = new Bench(idOf(1), [addressOf(2)])
    bench.answer = () => ({ kind: 'connected', peer: idOf(2) })
    await bench.pass(400)
    bench.connected.clear()
    bench.answer = () => ({ kind: 'connected', peer: idOf(7) })
    await bench.pass(30_000)
    assert.equal(bench.dials.length, 2)
    assert.equal(bench.dials[1]?.peer, undefined)
  })

  it('dials learned peers, keeps their newest addresses, and rotates the first one', async () => {
    const bench = new Bench(idOf(1), [], { peerAddressesMax: 3 })
    bench.dialer.learn(idOf(2), [addressOf(1), addressOf(2)])
    bench.dialer.learn(idOf(2), [addressOf(3), addressOf(4), 'junk'])
    await bench.pass(2_500)
    assert.deepEqual(
      bench.dials.slice(0, 2).map(({ addresses }) => addresses),
      [
        [addressOf(3), addressOf(4), addressOf(1)],
        [addressOf(4), addressOf(1), addressOf(3)],
      ],
    )
  })

  it('keeps configured addresses when others are learned', async () => {
    const bench = new Bench(idOf(1), [`${addressOf(1)}/p2p/${idOf(2)}`], { peerAddressesMax: 2 })
    bench.dialer.learn(idOf(2), [2, 3, 4, 5].map(addressOf))
    await bench.pass(400)
    assert.deepEqual(bench.dials[0]?.addresses, [addressOf(1), addressOf(2), addressOf(3)])
  })

  it('does not learn its own id or a peer without addresses', async () => {
    const bench = new Bench(idOf(1), [])
    bench.dialer.learn(idOf(1), [addressOf(1)])
    bench.dialer.learn(idOf(2), ['junk'])
    await bench.pass(5_000)
    assert.equal(bench.dials.length, 0)
  })

  it('counts learned peers beyond the limit; one that failed long enough is replaced', async () => {
    const bench = new Bench(idOf(0), [], { learnedPeersMax: 2 })
    for (const n of [1, 2, 3]) bench.dialer.learn(idOf(n), [addressOf(n)])
    assert.equal(bench.metrics.counted('dropped_total', { queue: 'mesh_peers', reason: 'full' }), 1)
    await bench.pass(1_800_000)
    bench.dialer.learn(idOf(3), [addressOf(3)])
    bench.dials.length = 0
    await bench.pass(120_000)
    const dialed = new Set(bench.dials.map(({ peer }) => peer))
    assert.equal(dialed.size, 2)
    assert.ok(dialed.has(idOf(3)))
  })

  it('dials at most sixteen peers at a time, and all of them eventually', async () => {
    const bench = new Bench(idOf(0), [])
    let underWay = 0
    let most = 0
    bench.answer = () => {
      most = Math.max(most, ++underWay)
      queueMicrotask(() => underWay--)
      return FAILED
    }
    for (let n = 1; n <= 100; n++) bench.dialer.learn(idOf(n), [addressOf(n)])
    await bench.pass(10_000)
    assert.equal(new Set(bench.dials.map(({ peer }) => peer)).size, 100)
    assert.ok(most <= 16, `${most} at a time`)
  })

  it('warns about a configured address at growing intervals, and names its problem until it answers', async () => {
    const bench = new Bench(idOf(1), [addressOf(2)])
    bench.dialer.learn(idOf(3), [addressOf(3)])
    await bench.pass(120_000)
    const dials = bench.dials.filter(({ peer }) => peer === undefined).length
    assert.deepEqual(bench.warnings, Array(Math.floor(Math.log2(dials)) + 1).fill('dial failed; retrying'))
    const text = `cannot reach ${addressOf(2)}: unreachable`
    assert.deepEqual(bench.dialer.problems(bench.connected), [{ peer: undefined, text }])
    bench.answer = () => ({ kind: 'connected', peer: idOf(2) })
    await bench.pass(60_000)
    assert.deepEqual(bench.dialer.problems(bench.connected), [])
  })

  it('reports no problem with an address whose node connected by itself', async () => {
    const bench = new Bench(idOf(1), [addressOf(2)])
    await bench.pass(1_000)
    assert.equal(bench.dialer.problems(bench.connected).length, 1)
    bench.dialer.answered(addressOf(2), idOf(2))
    bench.connected.add(idOf(2))
    await bench.pass(1_000)
    assert.deepEqual(bench.dialer.problems(bench.connected), [])
  })

  it('names configured and remembered addresses before the first dial, but no stale ones of a connected node', async () => {
    const remembered = [2, 3].map((n) => ({ id: idOf(n), addresses: [addressOf(n)] }))
    const bench = new Bench(idOf(1), [addressOf(2), addressOf(4)], {}, remembered)
    const problem = (n: number, peer?: NodeId) => ({ peer, text: `cannot reach ${addressOf(n)}: not connected yet` })
    assert.deepEqual(bench.dialer.problems(bench.connected), [problem(2, idOf(2)), problem(4), problem(3, idOf(3))])
    bench.connected.add(idOf(2)).add(idOf(3))
    bench.dialer.learn(idOf(2), [addressOf(22)])
    await bench.pass(1_000)
    assert.deepEqual(bench.dialer.problems(bench.connected), [
      { peer: undefined, text: `cannot reach ${addressOf(4)}: unreachable` },
    ])
    assert.ok(
      bench.dials.some(({ addresses }) => addresses[0] === addressOf(2)),
      'another node may be there now',
    )
  })

  it('lists the address that led to a peer, and gives up only dispensable ones when it forgets the peer', async () => {
    const bench = new Bench(idOf(1), [addressOf(2), addressOf(3), addressOf(4)])
    for (const n of [2, 3]) bench.dialer.answered(addressOf(n), idOf(2))
    bench.dialer.learn(idOf(2), [addressOf(22)])
    assert.deepEqual(bench.dialer.known(), [{ id: idOf(2), addresses: [2, 3, 22].map(addressOf) }])
    assert.deepEqual(bench.dialer.forget(idOf(2), [addressOf(2), addressOf(4)]), [addressOf(2)])
    assert.deepEqual(bench.dialer.known(), [])
    await bench.pass(10_000)
    assert.deepEqual(new Set(bench.dials.flatMap(({ addresses }) => addresses)), new Set([3, 4].map(addressOf)))
  })

  it('slows down while another process with its key displaces each connection', async () => {
    const bench = new Bench(idOf(1), [`${addressOf(2)}/p2p/${idOf(2)}`])
    bench.answer = () => ({ kind: 'connected', peer: idOf(2) })
    const displacedAfter = async (ms: number): Promise<void> => {
      while (bench.connected.size === 0) await bench.pass(TICK_MS)
      bench.dialer.reached(idOf(2))
      await bench.pass(ms)
      bench.connected.clear()
    }
    for (let round = 0; round < 20; round++) await displacedAfter(TICK_MS)
    assert.ok(Math.min(...bench.gapsMs().slice(8)) >= 2_500, String(bench.gapsMs()))
    await displacedAfter(60_000)
    await bench.pass(1_400)
    assert.equal(bench.connected.size, 1, 'after a stable connection, the next dial is quick again')
  })

  it('does not dial after a stop', async () => {
    const bench = new Bench(idOf(1), [addressOf(2)])
    bench.dialer.stop()
    bench.dialer.learn(idOf(3), [addressOf(3)])
    await bench.pass(5_000)
    assert.equal(bench.dials.length, 0)
  })
})
