import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import type { Metrics } from '@rollcall/core'
import { storeCompliance } from '@rollcall/testkit'
import { Level } from 'level'
import { GROUP_OPS_MAX } from '../src/constants.ts'
import { LevelStore } from '../src/index.ts'
import { getText, inTempDir, openStore, put } from './store-kit.ts'

storeCompliance('LevelStore', async () => {
  const location = await mkdtemp(join(tmpdir(), 'rollcall-store-'))
  let store = await openStore(location)
  return {
    store,
    reopen: async () => {
      await store.close()
      store = await openStore(location)
      return store
    },
    dispose: async () => {
      await store.close()
      await rm(location, { recursive: true, force: true })
    },
  }
})

test('durable writes of concurrent callers share syncs', (t) =>
  inTempDir(async (location) => {
    const store = await openStore(location)
    const writes = writesOf(t)
    const callers = Array.from({ length: 1_000 }, (_, caller) => put('entry', `k${caller}`, 'v'))
    await Promise.all(callers.map((op) => store.write([op], { durable: true })))
    assert.equal(writes.length <= 1 + 1_000 / GROUP_OPS_MAX, true, `${writes.length} batches for 1000 durable writes`)
    assert.deepEqual(writes[0], { sync: true })

    writes.length = 0
    const loops = Array.from({ length: 50 }, async (_, caller) => {
      for (let round = 0; round < 20; round++) await store.write([put('entry', `k${caller}`, 'v')], { durable: true })
    })
    await Promise.all(loops)
    assert.equal(writes.length < 100, true, `${writes.length} batches for 1000 durable writes`)
    await store.close()
  }))

test('a non-durable write causes no sync', (t) =>
  inTempDir(async (location) => {
    const store = await openStore(location)
    const writes = writesOf(t)
    await store.write([put('beat', 'a', '1')], { durable: false })
    assert.deepEqual(writes, [{ sync: false }])
    await store.close()
  }))

test('write durations are recorded by durability', () =>
  inTempDir(async (location) => {
    const observed: unknown[] = []
    const metrics: Metrics = {
      count: () => assert.fail('unexpected count'),
      gauge: (name, value, labels) =>
        assert.deepEqual([name, labels, value >= 0], ['queue_length', { queue: 'store' }, true]),
      clear: () => assert.fail('unexpected clear'),
      observe: (name, value, labels) => observed.push([name, labels, value > 0 && value < 60]),
    }
    const store = new LevelStore({ location, metrics })
    await store.open()
    await store.write([put('entry', 'a', '1')], { durable: true })
    await store.write([put('entry', 'a', '2')], { durable: false })
    await store.close()
    assert.deepEqual(observed, [
      ['store_write_seconds', { durable: 'true' }, true],
      ['store_write_seconds', { durable: 'false' }, true],
    ])
  }))

test('opening twice is allowed, as is closing before opening', () =>
  inTempDir(async (location) => {
    const store = new LevelStore({ location })
    await Promise.all([store.open(), store.open()])
    await store.open()
    await store.write([put('entry', 'a', '1')], { durable: true })
    assert.equal(await getText(store, 'entry', 'a'), '1')
    await store.close()
    await new LevelStore({ location }).close()
  }))

test('closing during open waits and releases the folder', () =>
  inTempDir(async (location) => {
    const store = new LevelStore({ location })
    await Promise.all([store.open(), store.close()])
    await (await openStore(location)).close()
  }))

/** Collects the options of all batches that the store writes from now on. */
function writesOf(t: TestContext): unknown[] {
  const writes: unknown[] = []
  const createBatch: (this: Level) => ReturnType<Level['batch']> = Level.prototype.batch
  t.mock.method(Level.prototype, 'batch', function (this: Level) {
    const batch = createBatch.call(this)
    const write = batch.write.bind(batch)
    batch.write = async (options: object = {}) => {
      writes.push(options)
      await write(options)
    }
    return batch
  })
  return writes
}

test('a snapshot contains all tables as of its start, despite concurrent writes', () =>
  inTempDir(async (location) => {
    const store = await openStore(location)
    await store.write([put('entry', 'a', '1'), put('audit', 'b', '1')], { durable: true })
    const seen: string[] = []
    for await (const [table, key, value] of store.snapshot()) {
      const decoder = new TextDecoder()
      if (table !== 'meta') seen.push(`${table} ${decoder.decode(key)} ${decoder.decode(value)}`)
      // Writes during the first pair: to a table already read, and to one that follows.
      await store.write([put('entry', 'a', '2'), put('audit', 'b', '2'), put('audit', 'c', '2')], { durable: true })
    }
    assert.deepEqual(seen, ['entry a 1', 'audit b 1'])
    await store.close()
  }))
