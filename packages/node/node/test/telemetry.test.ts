import assert from 'node:assert/strict'
import { Writable } from 'node:stream'
import { describe, test } from 'node:test'
import {
  BUCKETS,
  measureEventLoopLag,
  NODE_METRICS,
  PinoLog,
  PromMetrics,
  SystemClock,
  SystemRandom,
} from '@rollcall/node'
import { CountingMetrics, ManualClock } from '@rollcall/testkit'

/** Collects log lines. */
const memory = () => {
  const lines: string[] = []
  const destination = new Writable({
    write: (chunk, _encoding, done) => {
      lines.push(String(chunk))
      done()
    },
  })
  return { lines, destination }
}

describe('log', () => {
  test('writes one JSON object per line, with the fields of all lines', () => {
    const { lines, destination } = memory()
    const log = new PinoLog({ level: 'info', format: 'json', fields: { node: 'a' }, destination })
    log.info('hello', { count: 3 })
    const line: Record<string, unknown> = JSON.parse(lines[0] ?? '')
    assert.equal(line.msg, 'hello')
    assert.equal(line.level, 'info')
    assert.equal(line.node, 'a')
    assert.equal(line.count, 3)
    assert.ok(Math.abs(Date.parse(String(line.time)) - Date.now()) < 60_000)
  })

  test('includes the stack and cause of errors', () => {
    const { lines, destination } = memory()
    const log = new PinoLog({ level: 'info', format: 'json', destination })
    log.error('it broke', { error: new Error('outer', { cause: new Error('inner') }) })
    assert.match(lines[0] ?? '', /"stack":"Error: outer.*inner/)
  })

  test('omits lines below its level', () => {
    const { lines, destination } = memory()
    const log = new PinoLog({ level: 'warn', format: 'json', destination })
    log.debug('a')
    log.info('b')
    log.warn('c')
    log.error('d')
    assert.equal(lines.length, 2)
  })

  test('G7: writes at most ten warnings with the same text per minute', () => {
    const { lines, destination } = memory()
    const log = new PinoLog({ level: 'info', format: 'json', destination })
    for (let i = 0; i < 30; i++) log.warn('a peer sent garbage', { peer: i })
    log.warn('something else')
    assert.equal(lines.length, 11)
  })

  test('G7: reports the number of omitted lines after a minute', (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] })
    const { lines, destination } = memory()
    const log = new PinoLog({ level: 'info', format: 'json', destination })
    for (let i = 0; i < 30; i++) log.info('an agent became inactive', { i })
    t.mock.timers.tick(60_000)
    assert.equal(lines.length, 11)
    assert.match(lines.at(-1) ?? '', /"omitted":20,"msg":"an agent became inactive \(more in the last minute\)"/)
    log.info('an agent became inactive')
    assert.equal(lines.length, 12)
  })

  test('shows the names of nodes', () => {
    const { lines, destination } = memory()
    const nameOf = (id: string) => ({ '12D3KooWa': 'node-a', '12D3KooWc': '' })[id]
    const log = new PinoLog({ level: 'info', format: 'json', nameOf, destination })
    log.info('peer connected', { peer: '12D3KooWa', other: '12D3KooWb', nameless: '12D3KooWc' })
    assert.match(lines[0] ?? '', /"peer":"node-a 12D3KooWa","other":"12D3KooWb","nameless":"12D3KooWc"/)
  })

  test('prints readable lines in pretty format', () => {
    const { lines, destination } = memory()
    new PinoLog({ level: 'info', format: 'pretty', destination }).info('ready', { url: 'http://x' })
    assert.match(lines.join(''), /INFO.*: ready \{"url":"http:\/\/x"\}\n$/)
  })
})

describe('metrics', () => {
  test('has a name and a help text for every registered metric', async () => {
    const text = await new PromMetrics().text()
    for (const [name, { kind, help }] of Object.entries(NODE_METRICS)) {
      assert.ok(text.includes(`# HELP rollcall_${name} ${help}\n# TYPE rollcall_${name} ${kind}\n`), name)
    }
  })

  test('counters, gauges and histograms record values', async () => {
    const metrics = new PromMetrics()
    metrics.count('heartbeats_total', { outcome: 'accepted' })
    metrics.count('heartbeats_total', { outcome: 'accepted' }, 2)
    metrics.gauge('entities', 7, { status: 'active' })
    metrics.observe('search_seconds', 0.003)
    metrics.count('sync_repairs_total')
    const text = await metrics.text()
    assert.match(text, /^rollcall_heartbeats_total\{outcome="accepted"\} 3$/m)
    assert.match(text, /^rollcall_entities\{status="active"\} 7$/m)
    assert.match(text, /^rollcall_search_seconds_bucket\{le="0\.005"\} 1$/m)
    assert.match(text, /^rollcall_search_seconds_bucket\{le="0\.002"\} 0$/m)
    assert.match(text, /^rollcall_sync_repairs_total 1$/m)
    assert.match(metrics.contentType, /text\/plain/)
  })

  test('two instances are independent', async () => {
    const one = new PromMetrics()
    const other = new PromMetrics()
    one.gauge('tombstones', 1)
    assert.match(await other.text(), /^rollcall_tombstones 0$/m)
  })

  test('bucket bounds are ascending', () => {
    for (const [name, bounds] of Object.entries(BUCKETS)) {
      assert.deepEqual(
        [...bounds].sort((a, b) => a - b),
        bounds,
        name,
      )
    }
  })

  test('the event loop lag is the delay of a timer, measured until stopped', () => {
    const clock = new ManualClock()
    let blockedMs = 0
    const late = {
      wallMs: () => clock.wallMs(),
      monotonicMs: () => clock.monotonicMs() + blockedMs,
      schedule: (delayMs: number, fn: () => void) => clock.schedule(delayMs, fn),
    }
    const metrics = new CountingMetrics()
    const end = measureEventLoopLag({ clock: late, metrics })
    clock.advance(40)
    blockedMs = 300
    clock.advance(20)
    assert.deepEqual(metrics.observed('event_loop_lag_seconds'), [0, 0, 0.3])
    end()
    assert.equal(clock.pending, 0)
  })

  test('a cleared gauge has no series', async () => {
    const metrics = new PromMetrics()
    metrics.gauge('peer_last_seen_seconds', 7, { peer: 'gone', peer_id: 'x' })
    assert.match(await metrics.text(), /peer="gone"/)
    metrics.clear('peer_last_seen_seconds')
    assert.doesNotMatch(await metrics.text(), /peer="gone"/)
  })

  test('the process metrics have plausible values', async () => {
    const metrics = new PromMetrics()
    const read = async (name: string) =>
      Number(new RegExp(`^${name} (\\S+)$`, 'm').exec(await metrics.text())?.[1] ?? Number.NaN)
    const cpuSeconds = await read('process_cpu_seconds_total')
    assert.ok(cpuSeconds > 0 && (await read('process_cpu_seconds_total')) < cpuSeconds + 60)
    assert.ok((await read('process_resident_memory_bytes')) > 1e7)
    assert.ok((await read('nodejs_heap_size_young_bytes')) > 0)
    assert.ok((await read('nodejs_heap_size_used_bytes')) < (await read('nodejs_heap_size_limit_bytes')))
    const startedSeconds = await read('process_start_time_seconds')
    assert.ok(startedSeconds > 1.7e9 && startedSeconds < Date.now() / 1_000)
  })
})

describe('system clock and random', () => {
  const clock = new SystemClock()

  test('a timer fires once and not early', async () => {
    for (const delayMs of [0, 1, 2.5, 7]) {
      const startMs = clock.monotonicMs()
      await new Promise<void>((done) => clock.schedule(delayMs, done))
      assert.ok(clock.monotonicMs() - startMs >= delayMs)
    }
  })

  test('a canceled timer does not fire', async () => {
    const ran: string[] = []
    const cancel = clock.schedule(1, () => ran.push('cancelled'))
    cancel()
    await new Promise<void>((done) => clock.schedule(5, done))
    assert.deepEqual(ran, [])
  })

  test('delays above 24.8 days work, and negative ones are rejected', async () => {
    const ran: string[] = []
    const cancel = clock.schedule(2 ** 31 + 5, () => ran.push('too early'))
    await new Promise<void>((done) => clock.schedule(5, done))
    cancel()
    assert.deepEqual(ran, [])
    assert.throws(() => clock.schedule(-1, () => undefined), RangeError)
  })

  test('wall time equals the system time', () => {
    assert.ok(Math.abs(clock.wallMs() - Date.now()) < 1_000)
  })

  test('random returns numbers below one and different bytes', () => {
    const random = new SystemRandom()
    for (let draw = 0; draw < 100; draw++) assert.ok(random.next() >= 0 && random.next() < 1)
    assert.equal(random.bytes(32).length, 32)
    assert.notDeepEqual(random.bytes(32), random.bytes(32))
  })
})

test('no log line has a control character, a change of direction or a password', () => {
  for (const format of ['pretty', 'json'] as const) {
    let written = ''
    const destination = new Writable({
      write(chunk, _encoding, done) {
        written += chunk
        done()
      },
    })
    const text = 'a\u009b\u202e\u001b\nb http://ada:made-up-word@a.example/'
    new PinoLog({ level: 'info', format, destination }).info(text, { name: text, nested: [{ text }] })
    assert.match(written, /b http:\/\/a\.example\//)
    assert.doesNotMatch(written.trimEnd(), /[\p{Cc}\u202e]|made-up-word/u)
  }
})
