import assert from 'node:assert/strict'
import { chown, mkdir, mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { TABLES, type Table } from '@rollcall/core'
import {
  BackupError,
  type BackupPart,
  decodeBackup,
  encodeBackup,
  KEY_FILE,
  loadNodeKey,
  makeBackup,
  type Pair,
  restoreBackup,
} from '@rollcall/data'
import { utf8 } from '@rollcall/protocol'
import { LevelStore } from '@rollcall/store-level'
import { cases } from '@rollcall/testkit'
import * as fc from 'fast-check'

const HEADER = { nodeId: 'a node', madeAt: '2026-01-01T00:00:00.000Z', software: '0.1.0' }
const SEED = new Uint8Array(32).fill(7)

async function* each<T>(items: readonly T[]): AsyncGenerator<T> {
  yield* items
}

const bytesOf = async (pairs: readonly Pair[], key?: Uint8Array): Promise<Buffer> => {
  const parts: Uint8Array[] = []
  for await (const part of encodeBackup({ header: HEADER, key, pairs: each(pairs) })) parts.push(part)
  return Buffer.concat(parts)
}

const read = async (bytes: Uint8Array, chunkBytes = 7): Promise<readonly BackupPart[]> => {
  const chunks: Uint8Array[] = []
  for (let at = 0; at < bytes.length; at += chunkBytes) chunks.push(bytes.subarray(at, at + chunkBytes))
  const parts: BackupPart[] = []
  for await (const part of decodeBackup(each(chunks))) parts.push(part)
  return parts
}

const hasCode = (code: BackupError['code']) => (error: unknown) => error instanceof BackupError && error.code === code

const PAIRS: readonly (readonly [Table, Uint8Array, Uint8Array])[] = [
  ['meta', utf8('a'), utf8('1')],
  ['entry', utf8('b'), new Uint8Array()],
]

test('a backup round-trips for any chunk size', async () => {
  const table = fc.constantFrom(...(Object.keys(TABLES) as Table[]))
  const pair = fc.tuple(table, fc.uint8Array(), fc.uint8Array())
  await fc.assert(
    fc.property(fc.array(pair), fc.boolean(), fc.integer({ min: 1, max: 50 }), async (pairs, hasKey, chunkBytes) => {
      const parts = await read(await bytesOf(pairs, hasKey ? SEED : undefined), chunkBytes)
      const expected: BackupPart[] = [{ kind: 'header', header: HEADER }]
      if (hasKey) expected.push({ kind: 'key', seed: SEED })
      assert.deepEqual(parts, [...expected, ...pairs.map((one) => ({ kind: 'pair', pair: one }))])
    }),
    cases(50),
  )
})

test('a backup of many chunks round-trips, also with a row that is larger than one', async () => {
  const rowOf = (at) => new Uint8Array(at === 150 ? 200_000 : 1_000).fill(at)
  const pairs = Array.from({ length: 300 }, (_, at) => ['entry', utf8(`key ${at}`), rowOf(at)])
  const [, ...rows] = await read(await bytesOf(pairs), 50_000)
  assert.deepEqual(
    rows.map(({ pair }) => pair),
    pairs,
  )
})

test('a truncated, modified or extended backup is rejected at any position', async () => {
  const whole = await bytesOf(PAIRS, SEED)
  for (let at = 0; at < whole.length; at++) {
    await assert.rejects(read(whole.subarray(0, at)), BackupError, `cut at ${at}`)
    const flipped = Buffer.from(whole)
    // No checksum covers the number of the format, and the lowest bit would turn it into that of an earlier release.
    flipped[at] = (flipped[at] ?? 0) ^ (at === 'rollcall backup '.length ? 8 : 1)
    await assert.rejects(read(flipped), BackupError, `flipped at ${at}`)
  }
  await assert.rejects(read(Buffer.concat([whole, Buffer.of(0)])), hasCode('damaged'))
  const newer = Buffer.concat([Buffer.from('rollcall backup 9\n'), whole.subarray('rollcall backup 8\n'.length)])
  await assert.rejects(read(newer), hasCode('too_new'))
})

/** Creates a temporary directory with the data directory of a stopped node. */
const withNode = async (work: (folder: string, dataDir: string) => Promise<void>): Promise<void> => {
  const folder = await mkdtemp(join(tmpdir(), 'rollcall-backup-'))
  const dataDir = join(folder, 'data')
  try {
    await loadNodeKey(dataDir)
    await inStore(dataDir, (store) =>
      store.write(
        PAIRS.map(([table, key, value]) => ({ kind: 'put', table, key, value })),
        { durable: true },
      ),
    )
    await work(folder, dataDir)
  } finally {
    await rm(folder, { recursive: true })
  }
}

const inStore = async <T>(dataDir: string, work: (store: LevelStore) => Promise<T>): Promise<T> => {
  const store = new LevelStore({ location: join(dataDir, 'store') })
  await store.open()
  try {
    return await work(store)
  } finally {
    await store.close()
  }
}

const rowsOf = (dataDir: string): Promise<readonly Pair[]> =>
  inStore(dataDir, async (store) => {
    const rows: Pair[] = []
    for await (const row of store.snapshot()) rows.push(row)
    return rows
  })

test('store and key are restored unchanged, in files readable only by their owner', () =>
  withNode(async (folder, dataDir) => {
    const file = join(folder, 'copy')
    const made = await makeBackup(dataDir, file, { overwrite: false })
    assert.equal((await stat(file)).mode & 0o777, 0o600)
    await assert.rejects(makeBackup(dataDir, file, { overwrite: false }), hasCode('not_empty'))
    const target = join(folder, 'restored')
    const restored = await restoreBackup(file, target, { replace: false })
    assert.deepEqual([restored.nodeId, restored.hasKey, restored.rows], [made.nodeId, true, made.rows])
    assert.deepEqual(await rowsOf(target), await rowsOf(dataDir))
    assert.deepEqual(await readFile(join(target, KEY_FILE)), await readFile(join(dataDir, KEY_FILE)))
    assert.equal((await stat(join(target, KEY_FILE))).mode & 0o777, 0o600)
    assert.deepEqual((await readdir(target)).sort(), [KEY_FILE, 'store', 'trust-data'])
  }))

test('a restore into a non-empty directory is rejected, or moves its content aside with replace', () =>
  withNode(async (folder, dataDir) => {
    const file = join(folder, 'copy')
    await makeBackup(dataDir, file, { overwrite: false })
    await assert.rejects(restoreBackup(file, dataDir, { replace: false }), hasCode('not_empty'))
    await writeFile(join(dataDir, 'notes'), 'mine')
    const { movedTo } = await restoreBackup(file, dataDir, { replace: true })
    assert.deepEqual((await readdir(movedTo ?? '')).sort(), ['notes', 'store'])
    assert.equal((await rowsOf(dataDir)).length, PAIRS.length + 1)
  }))

test('a restore keeps the cluster key and the admin tokens, which no backup contains', () =>
  withNode(async (folder, dataDir) => {
    const file = join(folder, 'copy')
    await makeBackup(dataDir, file, { overwrite: false })
    const empty = join(folder, 'empty')
    await mkdir(empty)
    for (const target of [dataDir, empty]) {
      for (const name of ['cluster.key', 'admin-tokens']) await writeFile(join(target, name), name)
      await restoreBackup(file, target, { replace: target === dataDir })
      for (const name of ['cluster.key', 'admin-tokens'])
        assert.equal(await readFile(join(target, name), 'utf8'), name, 'not moved aside')
    }
  }))

test(
  'a restore by root gives its files to the owner of the data directory',
  {
    skip: process.getuid?.() !== 0 && 'only root can change owners',
  },
  () =>
    withNode(async (folder, dataDir) => {
      const file = join(folder, 'copy')
      await makeBackup(dataDir, file, { overwrite: false })
      const target = join(folder, 'service')
      await mkdir(target)
      await chown(target, 1234, 1235)
      await restoreBackup(file, target, { replace: false })
      const names = await readdir(target, { recursive: true })
      assert.ok(names.includes(KEY_FILE) && names.length > 3)
      for (const name of names) {
        const { uid, gid } = await stat(join(target, name))
        assert.deepEqual([uid, gid], [1234, 1235], name)
      }
    }),
)

test('a restore can be repeated after a crash between key and store', () =>
  withNode(async (folder, dataDir) => {
    const file = join(folder, 'copy')
    await makeBackup(dataDir, file, { overwrite: false })
    await rm(join(dataDir, 'store'), { recursive: true })
    await restoreBackup(file, dataDir, { replace: false })
    assert.equal((await rowsOf(dataDir)).length, PAIRS.length + 1)
  }))

test('a damaged backup changes nothing, and a store in use is neither backed up nor replaced', () =>
  withNode(async (folder, dataDir) => {
    const file = join(folder, 'copy')
    await makeBackup(dataDir, file, { overwrite: false })
    const cut = join(folder, 'cut')
    await writeFile(cut, (await readFile(file)).subarray(0, -1))
    const target = join(folder, 'target')
    await assert.rejects(restoreBackup(cut, target, { replace: true }), hasCode('damaged'))
    await assert.rejects(readdir(target))
    for (const wrong of [join(folder, 'none'), folder])
      await assert.rejects(restoreBackup(wrong, target, { replace: true }), hasCode('not_found'))
    await assert.rejects(makeBackup(target, join(folder, 'other'), { overwrite: false }), hasCode('not_found'))
    await inStore(dataDir, async () => {
      await assert.rejects(makeBackup(dataDir, join(folder, 'other'), { overwrite: false }), hasCode('in_use'))
      await assert.rejects(restoreBackup(file, dataDir, { replace: true }), hasCode('in_use'))
    })
  }))

test('a backup with a newer store schema is rejected before any change', () =>
  withNode(async (folder, dataDir) => {
    const file = join(folder, 'newer')
    await writeFile(file, await bytesOf([...PAIRS, ['meta', utf8('schema_version'), utf8('999')]], SEED))
    await assert.rejects(restoreBackup(file, dataDir, { replace: true }), hasCode('too_new'))
    assert.deepEqual((await readdir(dataDir)).sort(), [KEY_FILE, 'store'])
    assert.equal((await rowsOf(dataDir)).length, PAIRS.length + 1)
  }))
