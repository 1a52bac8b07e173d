/**
 * Creates large stores directly, because a hundred thousand registrations over HTTP take minutes. A store is created once per
 * version of the code and cached in the temporary folder. Each node gets a copy.
 */
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { cp, mkdir, rename, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { putClock, putEntry, type StoreOp } from '@rollcall/core'
import { type EntityId, type EntityRecord, entryDelta, fromUtf8, parseEntryId } from '@rollcall/protocol'
import type { LevelStore } from '@rollcall/store-level'
import { repoRoot } from '../../../scripts/repo.ts'
import { registered } from './entity.ts'

const DAY_MS = 24 * 3_600_000
const WRITE_MAX = 1_000
const STORE_FOLDER = 'store'

/** Returns the registration time of an entity. All are registered within one day. */
const registeredMs = (baseMs: number, number: number, count: number): number =>
  baseMs + Math.floor((number * DAY_MS) / count)

/** Returns a hash of the code that determines the content of a store. */
const codeVersion = (): string => {
  const hash = createHash('sha256')
  for (const path of ['../../../packages/base/protocol/src', '../../../packages/registry/store-level/src']) {
    const folder = fileURLToPath(new URL(path, import.meta.url))
    for (const name of readdirSync(folder).sort())
      if (name.endsWith('.ts')) hash.update(readFileSync(join(folder, name)))
  }
  for (const path of ['../../../packages/registry/core/src/state/rows.ts', 'entity.ts'])
    hash.update(readFileSync(fileURLToPath(new URL(path, import.meta.url))))
  return hash.digest('hex').slice(0, 12)
}

/** Cached store with entities numbered from 0. Nodes use copies. */
export class LargeStore {
  readonly count: number
  readonly #folder: string
  readonly #baseMs: number

  private constructor(count: number, folder: string, baseMs: number) {
    this.count = count
    this.#folder = folder
    this.#baseMs = baseMs
  }

  static async of(count: number, say: (text: string) => void): Promise<LargeStore> {
    // A fixed time in the past makes the store identical on every machine.
    const baseMs = Date.UTC(2026, 0, 1)
    const folder = join(tmpdir(), `rollcall-bench-${codeVersion()}-${count}`)
    const store = new LargeStore(count, folder, baseMs)
    if (existsSync(folder)) return store
    say(`signing ${count} registrations, once`)
    const draft = `${folder}.${process.pid}`
    await writeStore(draft, store.#operations())
    try {
      await rename(draft, folder)
    } catch (error) {
      // A concurrent run has created the same store.
      if (!existsSync(folder)) throw error
      await rm(draft, { recursive: true })
    }
    return store
  }

  record(number: number): EntityRecord {
    return registered(number, registeredMs(this.#baseMs, number, this.count))
  }

  /** Copies the store to the data directory of a node and applies `changes`. */
  async copyTo(dataDir: string, changes: Iterable<StoreOp> = []): Promise<void> {
    await mkdir(dataDir, { recursive: true, mode: 0o700 })
    await cp(join(this.#folder, STORE_FOLDER), join(dataDir, STORE_FOLDER), { recursive: true })
    await writeStore(dataDir, changes)
  }

  *#operations(): Generator<StoreOp> {
    for (let number = 0; number < this.count; number++) {
      const record = this.record(number)
      yield putEntry(entryDelta(record))
    }
    yield putClock(this.#baseMs + DAY_MS)
  }
}

/** Opens it in the format of the tree at `root`. */
const openStore = async (dataDir: string, root: string): Promise<LevelStore> => {
  const location = join(dataDir, STORE_FOLDER)
  await mkdir(location, { recursive: true, mode: 0o700 })
  const built = await import(pathToFileURL(join(root, 'node_modules/@rollcall/store-level/dist/index.js')).href)
  const store = new built.LevelStore({ location })
  await store.open()
  return store
}

/** Copies the entries to another store, which may have an older format. */
export const copyEntries = async (from: string, to: string, root: string): Promise<void> => {
  const source = await openStore(from, repoRoot)
  async function* rows(): AsyncGenerator<StoreOp> {
    for await (const [key, value] of source.scan('entry')) yield { kind: 'put', table: 'entry', key, value }
    yield putClock(Date.now())
  }
  await writeStore(to, rows(), root).finally(() => source.close())
}

/** Writes rows to the store of a node that does not run. */
export const writeStore = async (
  dataDir: string,
  operations: Iterable<StoreOp> | AsyncIterable<StoreOp>,
  root = repoRoot,
): Promise<void> => {
  const store = await openStore(dataDir, root)
  let batch: StoreOp[] = []
  const write = async (): Promise<void> => {
    await store.write(batch, { durable: false })
    batch = []
  }
  for await (const operation of operations) if (batch.push(operation) >= WRITE_MAX) await write()
  await write()
  await store.close()
}

/** Returns the ids of all entries in the store of a node that does not run. */
export const storedIds = async (dataDir: string, root = repoRoot): Promise<EntityId[]> => {
  const store = await openStore(dataDir, root)
  const ids: EntityId[] = []
  for await (const [key] of store.scan('entry')) {
    const id = parseEntryId(fromUtf8(key) ?? '')
    if (id !== undefined) ids.push(id)
  }
  await store.close()
  return ids
}
