import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Store } from '@rollcall/core'
import {
  bytes,
  del,
  durable,
  FREE_TABLES,
  getText,
  type MakeStore,
  put,
  scanAll,
  scanKeys,
  withStore,
} from './compliance-kit.ts'

/** Registers the tests of scans. */
export function readCompliance(make: MakeStore): void {
  test('a scan is ordered by key bytes', withStore(make, byteOrder))
  test('gte is inclusive, lt is exclusive, and limit applies after reverse', withStore(make, ranges))
  test('an invalid limit causes a RangeError', withStore(make, wrongLimit))
  test('tables are isolated, whatever bytes their keys contain', withStore(make, isolation))
  test('a scan is a snapshot without later writes', withStore(make, snapshot))
  test('a snapshot yields all tables as of one moment, in order', withStore(make, wholeSnapshot))
  test('pages contain the rows of one table in order, and none is empty', withStore(make, pages))
  test('a scan can be ended early', withStore(make, earlyExit))
}

async function byteOrder(store: Store): Promise<void> {
  const sorted = [[], [0], [0, 0], [0, 255], [1], [9], [10], [65], [97], [127], [127, 0], [128], [200], [255], [255, 0]]
  const shuffled = sorted.toSorted((a, b) => (((a[0] ?? 3) * 7) % 11) - (((b[0] ?? 3) * 7) % 11))
  for (const key of shuffled) await store.write([put('entry', key)], { durable: false })
  assert.deepEqual(await scanKeys(store, 'entry'), sorted)
  assert.deepEqual(await scanKeys(store, 'entry', { reverse: true }), sorted.toReversed())
}

async function ranges(store: Store): Promise<void> {
  await store.write(
    ['b', 'd', 'f', 'h'].map((key) => put('entry', key)),
    durable,
  )
  const scan = async (range: { gte?: string; lt?: string; reverse?: boolean; limit?: number }): Promise<string> => {
    const { gte, lt, ...rest } = range
    const encoded = {
      ...rest,
      ...(gte !== undefined && { gte: bytes(gte) }),
      ...(lt !== undefined && { lt: bytes(lt) }),
    }
    return (await scanKeys(store, 'entry', encoded)).map((key) => String.fromCharCode(...key)).join('')
  }
  assert.equal(await scan({}), 'bdfh')
  assert.equal(await scan({ gte: 'd' }), 'dfh')
  assert.equal(await scan({ gte: 'c' }), 'dfh')
  assert.equal(await scan({ lt: 'f' }), 'bd')
  assert.equal(await scan({ lt: 'g' }), 'bdf')
  assert.equal(await scan({ gte: 'd', lt: 'h' }), 'df')
  assert.equal(await scan({ gte: 'd', lt: 'h', reverse: true }), 'fd')
  assert.equal(await scan({ lt: 'z', reverse: true, limit: 1 }), 'h')
  assert.equal(await scan({ gte: 'c', limit: 2 }), 'df')
  assert.equal(await scan({ limit: 0 }), '')
  assert.equal(await scan({ limit: 2 ** 40 }), 'bdfh')
  assert.equal(await scan({ gte: 'd', lt: 'd' }), '')
  assert.equal(await scan({ gte: 'h', lt: 'b' }), '')
  assert.equal(await scan({ gte: 'h', lt: 'b', reverse: true }), '')
  assert.equal(await scan({ gte: '' }), 'bdfh')
  assert.equal(await scan({ lt: '' }), '')
}

async function wrongLimit(store: Store): Promise<void> {
  for (const limit of [-1, 1.5, Number.NaN]) {
    await assert.rejects(scanAll(store, 'entry', { limit }), RangeError)
  }
}

async function isolation(store: Store): Promise<void> {
  const keys = [[], [0], [0, 0], [0, 1], [1], [2], [254], [255], [255, 255], [255, 255, 255]]
  for (const [index, table] of FREE_TABLES.entries()) {
    await store.write(
      keys.map((key) => put(table, key, [index])),
      { durable: false },
    )
  }
  for (const [index, table] of FREE_TABLES.entries()) {
    const own = keys.map((key) => [key, [index]])
    assert.deepEqual(await scanAll(store, table), own)
    assert.deepEqual(await scanAll(store, table, { reverse: true }), own.toReversed())
    assert.deepEqual(await scanKeys(store, table, { gte: bytes([255]) }), keys.slice(7))
    assert.deepEqual(await scanKeys(store, table, { lt: bytes([0, 0]), reverse: true }), [[0], []])
  }
  await store.write(
    keys.map((key) => del('member', key)),
    durable,
  )
  assert.deepEqual(await scanAll(store, 'member'), [])
  assert.equal((await scanAll(store, 'entry')).length, keys.length)
  assert.equal((await scanAll(store, 'beat')).length, keys.length)
}

async function snapshot(store: Store): Promise<void> {
  const count = 3_000
  const name = (index: number): string => `k${String(index).padStart(5, '0')}`
  await store.write(
    Array.from({ length: count }, (_, index) => put('entry', name(index), 'old')),
    durable,
  )
  const seen: string[] = []
  for await (const [key, value] of store.scan('entry')) {
    if (seen.length === 0) {
      const changes = Array.from({ length: count }, (_, index) =>
        index % 2 === 0 ? del('entry', name(index)) : put('entry', name(index), 'new'),
      )
      await store.write([...changes, put('entry', 'l-later', 'new')], durable)
    }
    seen.push(`${new TextDecoder().decode(key)}=${new TextDecoder().decode(value)}`)
  }
  assert.deepEqual(
    seen,
    Array.from({ length: count }, (_, index) => `${name(index)}=old`),
  )
  assert.equal((await scanAll(store, 'entry')).length, count / 2 + 1)
}

async function wholeSnapshot(store: Store): Promise<void> {
  await store.write([put('audit', 'a', 'old'), put('entry', 'c', 'old'), put('entry', 'b', 'old')], durable)
  const seen: string[] = []
  for await (const [table, key, value] of store.snapshot()) {
    // Adapters may keep pairs of their own, such as the schema version.
    if (table === 'meta') continue
    if (seen.length === 0) await store.write([del('audit', 'a'), put('entry', 'd', 'new')], durable)
    seen.push([table, ...[key, value].map((part) => new TextDecoder().decode(part))].join(' '))
  }
  assert.deepEqual(seen, ['entry b old', 'entry c old', 'audit a old'])
}

async function pages(store: Store): Promise<void> {
  const keys = Array.from({ length: 1_201 }, (_, index) => `k${index}`)
  const neighbors = [put('entry', 'k', 'other'), put('member', '', 'other')]
  await store.write([...keys.map((key) => put('beat', key, key)), ...neighbors], durable)
  const rows = []
  for await (const page of store.pages('beat')) {
    assert.notEqual(page.length, 0)
    rows.push(...page)
  }
  assert.deepEqual(
    rows,
    keys.toSorted().map((key) => [key, bytes(key)]),
  )
  for await (const _ of store.pages('decision')) assert.fail('an empty table has a page')
}

async function earlyExit(store: Store): Promise<void> {
  await store.write(
    Array.from({ length: 50 }, (_, index) => put('entry', [index])),
    durable,
  )
  for (let round = 0; round < 20; round++) {
    for await (const [key] of store.scan('entry')) if ((key[0] ?? 0) >= round) break
  }
  await store.write([put('entry', 'after', 'ok')], durable)
  assert.equal(await getText(store, 'entry', 'after'), 'ok')
}
