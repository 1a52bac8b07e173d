import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { CLOSE_CODES, type JsonObject } from '@rollcall/protocol'
import { connectsIn, entity, Rig, sentIn, told, toldIn } from './session-kit.ts'

describe('a working session', () => {
  test('answers the challenge with hello, then sends a heartbeat immediately and once per interval', () => {
    const rig = new Rig()
    assert.deepEqual(connectsIn(rig.feed({ kind: 'start' })), ['http://a'])
    const [hello] = sentIn(rig.challenge())
    assert.deepEqual(hello, { type: 'hello', entities: [entity(1).id], protocol: 1, client: 'test/1' })
    const welcomed = rig.welcome()
    assert.deepEqual(told(welcomed, 'connected')[0]?.intervalMs, 30_000)
    assert.equal(sentIn(welcomed)[0]?.type, 'heartbeat')
    assert.equal(told(rig.ackAll(), 'acked')[0]?.status, 'active')
    assert.equal(sentIn(rig.pass(29_999)).length, 0)
    assert.equal(sentIn(rig.pass(1)).length, 1)
  })

  test('every entity sends a heartbeat per interval', () => {
    const rig = new Rig(['http://a'], [entity(1), entity(2), entity(3)]).connected()
    const ids = sentIn(rig.pass(30_000)).map(({ entity_id }) => entity_id)
    assert.deepEqual(ids, [entity(1).id, entity(2).id, entity(3).id])
  })

  test('a heartbeat includes current health data, and is sent without it if the data is too large or the callback throws', () => {
    const rig = new Rig().connected()
    rig.health = () => ({ load: 0.5 })
    assert.deepEqual(sentIn(rig.pass(30_000))[0]?.health, { load: 0.5 })
    rig.ackAll()
    rig.health = () => ({ text: 'x'.repeat(2_000) })
    const large = rig.pass(30_000)
    assert.equal(sentIn(large)[0]?.health, undefined)
    assert.match(told(large, 'error')[0]?.message ?? '', /health data exceeds \d+ bytes/)
    rig.ackAll()
    rig.health = () => {
      throw new Error('no sensor')
    }
    const thrown = rig.pass(30_000)
    assert.equal(sentIn(thrown)[0]?.type, 'heartbeat')
    assert.match(told(thrown, 'error')[0]?.message ?? '', /no sensor/)
  })

  test('L2: timestamps of an entity increase strictly, even if the clock is set back', () => {
    const rig = new Rig(['http://a', 'http://b']).connected()
    rig.wallOffsetMs -= 31_000
    rig.pass(30_000)
    rig.ackAll()
    rig.pass(30_000)
    const times = sentIn(rig.actions).flatMap(({ timestamp_ms }) => (timestamp_ms === undefined ? [] : [timestamp_ms]))
    assert.equal(times.length, 3)
    assert.ok(times.every((time, at) => at === 0 || Number(time) > Number(times[at - 1])))
  })

  test('L2: timestamps follow a clock that was two hours ahead as soon as it is corrected', () => {
    const rig = new Rig(['http://a']).connected()
    const timeOfNext = (stepMs: number): number => {
      rig.wallOffsetMs += stepMs
      const [beat] = sentIn(rig.pass(30_000))
      rig.ackAll()
      return Number(beat?.timestamp_ms)
    }
    const [before, , after] = [0, 7_200_000, -7_200_000].map(timeOfNext)
    assert.ok(Math.abs(after - before - 60_000) < 10_000, `${after - before} ms later`)
  })

  test('an unknown entity is announced again in each round, and sends heartbeats once accepted', () => {
    const rig = new Rig(['http://a'], [entity(1), entity(2)])
    const unknown = { type: 'error', entity_id: entity(2).id, error: 'entity_not_found', message: 'not here' }
    const ids = (frames: readonly JsonObject[]): unknown[] => frames.map((frame) => frame.entities ?? frame.entity_id)
    rig.feed({ kind: 'start' })
    rig.challenge()
    rig.receive(unknown)
    assert.deepEqual(ids(sentIn(rig.welcome())), [entity(1).id], 'a heartbeat for the accepted entity')
    rig.ackAll()
    assert.deepEqual(ids(sentIn(rig.pass(30_000))), [entity(1).id, [entity(2).id]])
    rig.receive(unknown)
    assert.deepEqual(sentIn(rig.welcome()), [])
    rig.ackAll()
    rig.pass(30_000)
    assert.deepEqual(ids(sentIn(rig.welcome())), [entity(2).id], 'an immediate heartbeat once accepted')
    rig.ackAll()
    assert.deepEqual(ids(sentIn(rig.pass(30_000))), [entity(1).id, entity(2).id])
  })

  test('entities that exceed one frame are announced in several hellos, and all send heartbeats', () => {
    const all = Array.from({ length: 150 }, (_, n) => entity(n))
    const rig = new Rig(['http://a'], all)
    const hellos = (frames: readonly JsonObject[]): JsonObject[] => frames.filter(({ type }) => type === 'hello')
    rig.feed({ kind: 'start' })
    rig.challenge()
    rig.welcome()
    rig.welcome()
    rig.welcome()
    assert.deepEqual(hellos(sentIn(rig.welcome())), [], 'no entity left to announce')
    const sent = sentIn(rig.actions)
    assert.deepEqual(
      hellos(sent).map(({ entities }) => Array.isArray(entities) && entities.length),
      [64, 64, 22],
    )
    for (const hello of hellos(sent)) assert.ok(JSON.stringify(hello).length < 4096)
    assert.equal(new Set(sent.flatMap((frame) => frame.entity_id ?? [])).size, 150)
    rig.ackAll()
    assert.equal(sentIn(rig.pass(30_000)).length, 150)
  })

  test('if a node rejects a whole hello, the next connection starts with other entities', () => {
    const all = Array.from({ length: 80 }, (_, n) => entity(n))
    const rig = new Rig(['http://a'], all)
    rig.feed({ kind: 'start' })
    const [hello] = sentIn(rig.challenge())
    const named = Array.isArray(hello?.entities) ? hello.entities : []
    for (const id of named) {
      rig.receive({ type: 'error', entity_id: id, error: 'entity_not_found', message: 'not here' })
    }
    rig.feed({ kind: 'lost', code: CLOSE_CODES.entity_not_found.code, reason: 'entity_not_found' })
    rig.pass(60_000)
    const [next] = sentIn(rig.challenge())
    assert.ok(Array.isArray(next?.entities))
    assert.deepEqual(
      next.entities.slice(0, 16),
      all.slice(64).map(({ id }) => id),
    )
  })

  test('Version banners that cry wolf: frames of unknown types are ignored, invalid ones are reported', () => {
    const rig = new Rig().connected()
    assert.deepEqual(rig.receive({ type: 'weather', sunny: true }), [])
    assert.equal(told(rig.feed({ kind: 'received', text: '{' }), 'error')[0]?.code, 'malformed')
  })
})

describe('a failed connection', () => {
  test('Offline forever: is retried at the next node of the list without limit', () => {
    const rig = new Rig()
    rig.feed({ kind: 'start' })
    const urls: string[] = []
    for (let i = 0; i < 500; i++) {
      const [closed] = told(rig.feed({ kind: 'lost', code: 0, reason: 'connect ECONNREFUSED' }), 'closed')
      urls.push(...connectsIn(rig.pass(closed?.retryInMs ?? 0)))
    }
    assert.equal(urls.length, 500)
    assert.deepEqual(urls.slice(0, 4), ['http://b', 'http://c', 'http://a', 'http://b'])
  })

  test('is retried with full jitter, from 1 s doubling to 60 s', () => {
    const rig = new Rig(['http://a'])
    rig.feed({ kind: 'start' })
    const waits: number[] = []
    for (let i = 0; i < 9; i++) {
      const [closed] = told(rig.feed({ kind: 'lost', code: 0, reason: '' }), 'closed')
      waits.push(closed?.retryInMs ?? -1)
      rig.pass(closed?.retryInMs ?? 0)
    }
    assert.deepEqual(waits, [500, 1_000, 2_000, 4_000, 8_000, 16_000, 30_000, 30_000, 30_000])
  })

  test('delays only the next attempts at its own address', () => {
    const rig = new Rig(['http://a', 'http://unknown', 'http://unreachable'])
    rig.feed({ kind: 'start' })
    const attemptsMs: number[] = []
    while (rig.nowMs < 600_000) {
      const [closed] = told(rig.feed({ kind: 'lost', code: 0, reason: '' }), 'closed')
      if (connectsIn(rig.pass(closed?.retryInMs ?? 0)).includes('http://a')) attemptsMs.push(rig.nowMs)
    }
    const gaps = attemptsMs.slice(1).map((atMs, i) => atMs - (attemptsMs[i] ?? 0))
    assert.ok(Math.max(...gaps) < 35_000, `${Math.max(...gaps)} ms between two attempts, the mean delay is 30 s`)
  })

  test('that worked is followed by one attempt at each node without backoff', () => {
    const rig = new Rig().connected()
    const attempts = Array.from({ length: 4 }, () => {
      const [closed] = told(rig.feed({ kind: 'lost', code: 0, reason: '' }), 'closed')
      rig.pass(closed?.retryInMs ?? 0)
      return `${closed?.nextUrl} ${closed?.retryInMs}`
    })
    assert.deepEqual(attempts, ['http://b 100', 'http://c 100', 'http://a 100', 'http://b 500'])
  })

  test('resets the backoff only after a stable connection', () => {
    const rig = new Rig(['http://a']).connected()
    const loss = (): number | undefined =>
      told(rig.feed({ kind: 'lost', code: 1011, reason: '' }), 'closed')[0]?.retryInMs
    const again = (): void => {
      rig.challenge()
      rig.welcome()
      rig.ackAll()
    }
    assert.equal(loss(), 100)
    rig.pass(500)
    again()
    assert.equal(loss(), 1_000, 'accepted and lost immediately, again')
    rig.pass(1_000)
    again()
    rig.pass(10_000)
    assert.equal(loss(), 100, 'ten stable seconds reset the backoff')
  })

  test('Liveness that lies: a connection without a welcome fails after five seconds', () => {
    const rig = new Rig()
    rig.feed({ kind: 'start' })
    rig.challenge()
    const actions = rig.pass(5_000)
    assert.equal(actions[0]?.kind, 'drop')
    assert.match(told(actions, 'closed')[0]?.reason ?? '', /no welcome/)
  })

  test('Liveness that lies: a heartbeat without an answer closes the connection, although the socket is open', () => {
    const rig = new Rig().connected()
    rig.pass(30_000)
    const actions = rig.pass(10_000)
    assert.equal(actions[0]?.kind, 'drop')
    assert.deepEqual(
      told(actions, 'closed').map(({ nextUrl, reason }) => [nextUrl, reason]),
      [['http://b', 'no answer to a heartbeat within 10 s']],
    )
  })

  test('an answer for one entity does not extend the timeout of another', () => {
    const rig = new Rig(['http://a', 'http://b'], [entity(1), entity(2)]).connected()
    const [first] = sentIn(rig.pass(30_000))
    rig.ack(entity(1).id, Number(first?.timestamp_ms))
    assert.equal(told(rig.pass(10_000), 'closed').length, 1)
  })

  test('the answer timeout follows the interval, but is at least two seconds', () => {
    const rig = new Rig()
    rig.feed({ kind: 'start' })
    rig.challenge()
    rig.welcome({ interval_seconds: 1 })
    assert.equal(told(rig.pass(1_999), 'closed').length, 0)
    assert.equal(told(rig.pass(1), 'closed').length, 1)
  })

  test('a client that was suspended processes buffered answers before its timeouts', () => {
    const rig = new Rig().connected()
    rig.pass(30_000)
    const woken = rig.suspend(600_000)
    assert.equal(told(woken, 'closed').length, 0)
    assert.equal(sentIn(woken).length, 1, 'an immediate heartbeat, because the interval has passed')
    rig.ackAll()
    assert.equal(told(rig.pass(29_000), 'closed').length, 0)
  })

  test('a client that was suspended soon detects that its node is gone', () => {
    const rig = new Rig().connected()
    rig.pass(30_000)
    rig.suspend(600_000)
    assert.equal(told(rig.pass(600_000 + 11_000), 'closed').length > 0, true)
  })

  test('frames of a dropped connection are ignored', () => {
    const rig = new Rig()
    rig.feed({ kind: 'start' })
    rig.feed({ kind: 'lost', code: 0, reason: '' })
    assert.deepEqual(rig.challenge(), [])
  })
})

describe('close codes', () => {
  for (const [name, { code, final }] of Object.entries(CLOSE_CODES)) {
    test(`${code} ${name} ${final ? 'ends the session' : 'causes a reconnect'}`, () => {
      const rig = new Rig().connected()
      const actions = rig.feed({ kind: 'lost', code, reason: name })
      assert.equal(rig.machine.stateName, final ? 'stopped' : 'waiting')
      assert.equal(told(actions, 'stopped')[0]?.error?.closeCode, final ? code : undefined)
      assert.equal(told(actions, 'stopped')[0]?.error?.code, final ? name : undefined)
      assert.equal(told(actions, 'error')[0]?.final, final ? true : undefined)
      assert.equal(connectsIn(rig.pass(60_000)).length > 0, !final)
    })
  }

  test('L8a: a superseded entity is removed, and the others continue', () => {
    const rig = new Rig(['http://a'], [entity(1), entity(2)]).connected()
    const revoked = rig.receive({
      type: 'error',
      entity_id: entity(1).id,
      error: 'superseded',
      message: 'newer session',
    })
    assert.equal(told(revoked, 'error')[0]?.final, true)
    assert.deepEqual(rig.machine.entityIds, [entity(2).id])
    assert.deepEqual(
      sentIn(rig.pass(30_000)).map(({ entity_id }) => entity_id),
      [entity(2).id],
    )
    const last = rig.receive({ type: 'error', entity_id: entity(2).id, error: 'superseded', message: 'newer session' })
    assert.equal(told(last, 'stopped')[0]?.error?.closeCode, 4409)
  })

  test('an entity that the operator removed is dropped, and the others continue', () => {
    const rig = new Rig(['http://a'], [entity(1), entity(2)]).connected()
    rig.receive({
      type: 'error',
      entity_id: entity(1).id,
      error: 'removed',
      message: 'the operator removed the entity',
    })
    assert.deepEqual(rig.machine.entityIds, [entity(2).id])
  })

  test('T1: the deregistration of the only entity ends the session with 4410', () => {
    const rig = new Rig().connected()
    const error = { type: 'error', entity_id: entity(1).id, error: 'entity_deregistered', message: 'gone' }
    assert.deepEqual(told(rig.receive(error), 'stopped')[0]?.error?.code, 'deregistered')
    assert.equal(rig.machine.wakeAtMs, undefined)
  })
})

test('T1: an entity rejected as deregistered at hello is removed, and the others continue', () => {
  const rig = new Rig(['http://a'], [entity(1), entity(2)])
  rig.feed({ kind: 'start' })
  rig.challenge()
  rig.receive({ type: 'error', entity_id: entity(2).id, error: 'entity_deregistered', message: 'gone' })
  rig.welcome()
  rig.ackAll()
  assert.deepEqual(
    sentIn(rig.pass(30_000)).map(({ type, entity_id }) => [type, entity_id]),
    [['heartbeat', entity(1).id]],
  )
})

describe('announced nodes', () => {
  test('URLs of the welcome are used after the configured ones, and invalid ones are ignored', () => {
    const rig = new Rig(['http://a/'])
    rig.feed({ kind: 'start' })
    rig.challenge()
    rig.welcome({ nodes: ['http://b', 'ftp://c', '', 'http://a', 'https://d/'] })
    const urls: string[] = []
    for (let i = 0; i < 3; i++) {
      rig.feed({ kind: 'lost', code: 1001, reason: '' })
      urls.push(...connectsIn(rig.pass(told(rig.actions, 'closed').at(-1)?.retryInMs ?? 0)))
    }
    assert.deepEqual(urls, ['http://b', 'https://d', 'http://a'])
  })

  test('a session moves from a stopping node to a random one that it announces', () => {
    for (const [random, expected] of [
      [0, 'http://x'],
      [0.99, 'http://y'],
    ] as const) {
      const rig = new Rig(['http://a', 'http://b']).connected()
      rig.random = random
      const actions = rig.receive({ type: 'moved', nodes: ['http://x', 'http://y', 'http://a'] })
      assert.equal(told(actions, 'moved').length, 1)
      assert.deepEqual(connectsIn(rig.pass(1_000)), [expected])
    }
  })

  test('a session moves to the next configured node if the stopping node announces none', () => {
    const rig = new Rig(['http://a', 'http://b']).connected()
    rig.receive({ type: 'moved', nodes: [] })
    assert.deepEqual(connectsIn(rig.pass(1_000)), ['http://b'])
  })
})

describe('rejected heartbeats', () => {
  const reject = (rig: Rig, error: string): ReturnType<Rig['receive']> =>
    rig.receive({ type: 'error', entity_id: entity(1).id, error, message: 'rejected' })

  test('a rejected heartbeat keeps the connection', () => {
    const rig = new Rig().connected()
    rig.pass(30_000)
    reject(rig, 'stale_heartbeat')
    assert.equal(told(rig.pass(29_000), 'closed').length, 0)
  })

  test('a session leaves a node that rejects all heartbeats, unless it is the only one', () => {
    for (const [registries, closed] of [
      [['http://a', 'http://b'], 1],
      [['http://a'], 0],
    ] as const) {
      const rig = new Rig(registries).connected()
      rig.pass(30_000)
      reject(rig, 'storage_unavailable')
      assert.equal(told(rig.pass(30_000), 'closed').length, closed)
    }
  })
})

describe('stop', () => {
  test('sends a goodbye per entity with a later timestamp, and ends when all are acknowledged', () => {
    const rig = new Rig(['http://a'], [entity(1), entity(2)]).connected()
    const goodbyes = sentIn(rig.feed({ kind: 'stop', goodbye: true }))
    assert.deepEqual(
      goodbyes.map(({ type }) => type),
      ['goodbye', 'goodbye'],
    )
    assert.equal(rig.machine.stateName, 'leaving')
    rig.ackAll('inactive')
    assert.equal(rig.machine.stateName, 'stopped')
    assert.deepEqual(toldIn(rig.actions).at(-1), { kind: 'stopped', error: undefined })
  })

  test('states its reason only to a node that offers it', () => {
    for (const [welcome, reason] of [
      [{}, undefined],
      [{ goodbye_reasons: ['exited'] }, 'exited'],
    ] as const) {
      const rig = new Rig()
      rig.feed({ kind: 'start' })
      rig.challenge()
      rig.welcome(welcome)
      assert.equal(sentIn(rig.feed({ kind: 'stop', goodbye: true, reason: 'exited' }))[0]?.reason, reason)
    }
  })

  test('repeats a goodbye that its node does not accept at the next one', () => {
    const rig = new Rig().connected()
    rig.feed({ kind: 'stop', goodbye: true })
    rig.receive({ type: 'error', entity_id: entity(1).id, error: 'overloaded', message: 'busy' })
    assert.deepEqual(connectsIn(rig.pass(100)), ['http://b'])
    rig.challenge()
    rig.welcome()
    rig.feed({ kind: 'lost', code: 1001, reason: '' })
    assert.deepEqual(connectsIn(rig.pass(100)), ['http://c'])
  })

  test('between two nodes, says goodbye at the next one that answers', () => {
    const rig = new Rig().connected()
    rig.receive({ type: 'moved', nodes: [] })
    assert.deepEqual(connectsIn(rig.feed({ kind: 'stop', goodbye: true })), ['http://b'])
    rig.feed({ kind: 'lost', code: 0, reason: '' })
    assert.deepEqual(connectsIn(rig.pass(100)), ['http://c'])
    rig.challenge()
    assert.equal(sentIn(rig.welcome())[0]?.type, 'goodbye')
    assert.equal(told(rig.ackAll('inactive'), 'stopped').length, 1)
  })

  test('between two nodes, ends after the same timeout if none answers', () => {
    const rig = new Rig().connected()
    rig.feed({ kind: 'lost', code: 0, reason: '' })
    assert.equal(told(rig.feed({ kind: 'stop', goodbye: true }), 'stopped').length, 0)
    assert.equal(told(rig.pass(2_000), 'stopped').length, 1)
  })

  test('ends after a timeout if the node does not answer', () => {
    const rig = new Rig().connected()
    rig.feed({ kind: 'stop', goodbye: true })
    assert.equal(told(rig.pass(2_000), 'stopped').length, 1)
  })

  test('ends immediately without a connection or without a goodbye', () => {
    const waiting = new Rig()
    waiting.feed({ kind: 'start' })
    waiting.feed({ kind: 'lost', code: 0, reason: '' })
    assert.equal(told(waiting.feed({ kind: 'stop', goodbye: true }), 'stopped').length, 1)
    const silent = new Rig().connected().feed({ kind: 'stop', goodbye: false })
    assert.equal(sentIn(silent).length, 0)
    assert.equal(told(silent, 'stopped').length, 1)
  })
})
