import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdir, readdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { LevelStore, STORE_FORMAT } from '../src/index.ts'
import { storedKey } from '../src/keys.ts'
import { bytes, getText, inTempDir, onLevel, openStore, put, readLines, startChild, withCode } from './store-kit.ts'

const VERSION_KEY = storedKey('meta', bytes('schema_version'))

test('a second instance in the same process is `locked` until the first closes', () =>
  inTempDir(async (location) => {
    const first = await openStore(location)
    const second = new LevelStore({ location })
    await assert.rejects(second.open(), withCode('locked'))
    await first.close()
    await second.open()
    await second.close()
  }))

test('a second process is `locked`', { timeout: 60_000 }, () =>
  inTempDir(async (location) => {
    const store = await openStore(location)
    const child = startChild('child-opener.ts', [location])
    assert.deepEqual(await readLines(child), ['locked'])
    await store.close()
    const freed = startChild('child-opener.ts', [location])
    assert.deepEqual(await readLines(freed), ['open'])
    if (freed.exitCode === null) await once(freed, 'exit')
  }),
)

test('a new store has the newest schema version', () =>
  inTempDir(async (location) => {
    const store = await openStore(location)
    assert.equal(await getText(store, 'meta', 'schema_version'), String(STORE_FORMAT))
    await store.close()
  }))

const NEWER = String(STORE_FORMAT + 1)

test('a store of a newer version is `too_new`, and remains unchanged and unlocked', () =>
  inTempDir(async (location) => {
    await (await openStore(location)).close()
    await onLevel(location, (db) => db.put(VERSION_KEY, bytes(NEWER)))
    await assert.rejects(new LevelStore({ location }).open(), withCode('too_new'))
    await onLevel(location, async (db) => assert.deepEqual(Buffer.from(await db.get(VERSION_KEY)), Buffer.from(NEWER)))
  }))

test('a store of an earlier format is not opened without a migration', () =>
  inTempDir(async (location) => {
    await onLevel(location, (db) => db.put(VERSION_KEY, bytes('1')))
    await assert.rejects(new LevelStore({ location }).open(), /schema version 1 and must be migrated first/)
  }))

test('entries without a schema version, or with an unreadable one, are `corrupt`', () =>
  inTempDir(async (location) => {
    await onLevel(location, (db) => db.put(bytes('x'), bytes('of other software')))
    await assert.rejects(new LevelStore({ location }).open(), withCode('corrupt'))
    await onLevel(location, (db) => db.put(VERSION_KEY, bytes('one')))
    await assert.rejects(new LevelStore({ location }).open(), withCode('corrupt'))
  }))

test('damaged files are `corrupt`', () =>
  inTempDir(async (location) => {
    const store = await openStore(location)
    await store.write([put('entry', 'a', '1')], { durable: true })
    await store.close()
    const manifest = (await readdir(location)).find((file) => file.startsWith('MANIFEST'))
    await writeFile(join(location, String(manifest)), 'this is no manifest, and long enough to be read as one')
    await assert.rejects(new LevelStore({ location }).open(), withCode('corrupt'))
  }))

test('data without CURRENT is `corrupt`: LevelDB would delete it', () =>
  inTempDir(async (location) => {
    const store = await openStore(location)
    await store.write([put('entry', 'a', '1')], { durable: true })
    await store.close()
    await rm(join(location, 'CURRENT'))
    const before = await readdir(location)
    await assert.rejects(new LevelStore({ location }).open(), withCode('corrupt'))
    assert.deepEqual(await readdir(location), before)
  }))

test('a location that is not a folder is `unavailable`, and opening can be retried', () =>
  inTempDir(async (location) => {
    await writeFile(location, 'a file')
    const store = new LevelStore({ location })
    await assert.rejects(store.open(), withCode('unavailable'))
    await rm(location)
    await mkdir(location)
    await store.open()
    await store.close()
  }))
