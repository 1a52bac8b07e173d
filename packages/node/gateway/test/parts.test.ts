import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { type EntityId, fail } from '@rollcall/protocol'
import { ManualClock } from '@rollcall/testkit'
import { limitKeyOf } from '../../http/src/address.ts'
import { idOfPath } from '../../http/src/index.ts'
import { HourlyCount } from '../src/hourly-count.ts'
import { Lookup } from '../src/lookup.ts'
import { addEntity } from './support/harness.ts'
import { ScriptedRegistry } from './support/scripted-registry.ts'

test('IPv6 addresses are limited per /64', () => {
  assert.equal(limitKeyOf('203.0.113.9'), '203.0.113.9')
  assert.equal(limitKeyOf('2001:db8:1:2:3:4:5:6'), '2001:db8:1:2')
  assert.equal(limitKeyOf('2001:db8:1:2::9'), '2001:db8:1:2')
  assert.equal(limitKeyOf('2001:db8::9'), '2001:db8:0:0')
  assert.equal(limitKeyOf('::1'), '0:0:0:0')
})

test('an id of a path does not keep the URL in memory', () => {
  setFlagsFromString('--expose-gc')
  const collect: () => void = runInNewContext('gc')
  const idOf = (i: number): EntityId => {
    const url = Buffer.from(`/zns:${i.toString(16).padStart(32, '0')}?${'x'.repeat(16_000)}`).toString('latin1')
    const id = idOfPath(url.slice(1, url.indexOf('?')))
    assert.ok(id.ok)
    return id.value
  }
  collect()
  const before = process.memoryUsage().heapUsed
  const ids = Array.from({ length: 1_000 }, (_, i) => idOf(i))
  collect()
  const bytes = process.memoryUsage().heapUsed - before
  assert.equal(ids.length, 1_000)
  assert.ok(bytes < 4_000_000, `${bytes} bytes`)
})

test('an hourly count drops events older than an hour', () => {
  const clock = new ManualClock()
  const count = new HourlyCount(clock)
  for (let minute = 0; minute < 90; minute++) {
    count.add()
    clock.advance(60_000)
  }
  assert.equal(count.total(), 59)
  clock.advance(10 * 3_600_000)
  assert.equal(count.total(), 0)
})

describe('lookup (G3b)', () => {
  const id = `zns:${'a'.repeat(32)}` as EntityId

  test('an unknown id is looked up on peers at most once in two seconds', async () => {
    const clock = new ManualClock()
    const registry = new ScriptedRegistry()
    const lookup = new Lookup(registry, clock)
    for (let i = 0; i < 5; i++) assert.equal((await lookup.find(id, 'fresh')).ok, false)
    assert.equal(registry.located.length, 1)
    clock.advance(2_000)
    await lookup.find(id, 'fresh')
    assert.equal(registry.located.length, 2)
  })

  test('a deregistered entity is looked up each time, because its owner may just have registered it again', async () => {
    const registry = new ScriptedRegistry()
    registry.onEntity = async () => fail('entity_deregistered', 'deregistered')
    registry.onLocate = async () => fail('entity_deregistered', 'deregistered')
    const lookup = new Lookup(registry, new ManualClock())
    for (let i = 0; i < 2; i++) assert.equal((await lookup.find(id, 'local')).ok, false)
    assert.equal(registry.located.length, 2)
  })

  test('a new registration is found immediately, and a failed lookup is not cached', async () => {
    const registry = new ScriptedRegistry()
    const lookup = new Lookup(registry, new ManualClock())
    const known = addEntity(registry, 1)
    const view = registry.known.get(known)
    registry.known.clear()
    assert.equal((await lookup.find(known, 'local')).ok, false)
    assert.ok(view !== undefined)
    registry.known.set(known, view)
    assert.equal((await lookup.find(known, 'local')).ok, true)
    registry.onLocate = async () => fail('timeout', 'no peer answered')
    await lookup.find(id, 'local')
    await lookup.find(id, 'local')
    assert.equal(registry.located.filter((asked) => asked === id).length, 2)
  })
})
