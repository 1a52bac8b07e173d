/** Rows of a store of any known format, for migrations, checks and backups. */
import { mkdtemp, rename, rm } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { StoreError } from '@rollcall/core'
import { SCAN_CHUNK_BYTES, SCAN_CHUNK_PAIRS } from './constants.ts'
import { type AnyTable, anyTableOf, callerKey, plainBytes, storedKey, tableRange } from './keys.ts'
import { toStoreError } from './level-errors.ts'
import type { ByteLevel } from './level-types.ts'
import { openLevel, rejectLocked, rejectWithoutCurrent } from './open-level.ts'
import { checkTables, droppedBytes, fillView, listFiles, TABLE_FILE } from './store-files.ts'
import { readMark } from './store-format.ts'
import { syncLogs } from './sync-logs.ts'

export type RawRow = readonly [table: AnyTable, key: Uint8Array, value: Uint8Array]

/** Prefix of the folders in which `StoreView` opens a store. They are inside the store, where LevelDB ignores them. */
const VIEW = 'view-'

/**
 * Reads a store and holds its lock. LevelDB rewrites files whenever it opens a folder, so it gets a temporary folder
 * with links to the tables. The store stays the same byte for byte.
 */
export class StoreView {
  /** Number in the row `schema_version`. */
  readonly mark: number
  /** Damaged bytes of the write-ahead log, which LevelDB skips. A power failure can leave some. */
  readonly droppedBytes: number
  readonly #location: string
  #folder: string
  readonly #db: ByteLevel

  private constructor(init: { location: string; folder: string; db: ByteLevel; mark: number; dropped: number }) {
    this.mark = init.mark
    this.droppedBytes = init.dropped
    this.#location = init.location
    this.#folder = init.folder
    this.#db = init.db
  }

  /**
   * Returns undefined if the store is absent or has no rows.
   * @throws StoreError `locked`, `corrupt`, `too_new` or `unavailable`.
   */
  static async open(location: string): Promise<StoreView | undefined> {
    let folder: string | undefined
    let db: ByteLevel | undefined
    let view: StoreView | undefined
    try {
      rejectLocked(location)
      await rejectWithoutCurrent(location)
      const files = await listFiles(location)
      if (!files.includes('CURRENT')) return undefined
      folder = await mkdtemp(join(location, VIEW))
      await fillView(location, folder)
      db = await openLevel(folder, location)
      await checkTables(db, location)
      const mark = await readMark(db)
      if (mark > 0) view = new StoreView({ location, folder, db, mark, dropped: await droppedBytes(folder) })
      else if (files.some((file) => TABLE_FILE.test(file)) || (await droppedBytes(folder)) > 0) {
        throw new StoreError('corrupt', 'the store has data files, but none of their rows can be read')
      }
      return view
    } catch (error) {
      const { code, message } = toStoreError(error, `cannot open the store in ${location}`)
      throw new StoreError(code, message.replaceAll(folder ?? location, location), { cause: error })
    } finally {
      if (view === undefined) await db?.close()
      // Windows cannot delete the link to the lock of a running node. That empty file stays.
      if (view === undefined && folder !== undefined) await Promise.allSettled([rm(folder, { recursive: true })])
    }
  }

  /** @throws StoreError `corrupt` or `unavailable`. */
  async get(table: AnyTable, key: Uint8Array): Promise<Uint8Array | undefined> {
    return (await this.getMany(table, [key]))[0]
  }

  /** @throws StoreError `corrupt` or `unavailable`. */
  async getMany(table: AnyTable, keys: readonly Uint8Array[]): Promise<readonly (Uint8Array | undefined)[]> {
    try {
      const values: (Uint8Array | undefined)[] = await this.#db.getMany(keys.map((key) => storedKey(table, key)))
      return values.map((value) => value && plainBytes(value))
    } catch (error) {
      throw this.#readError(error)
    }
  }

  /**
   * Yields the rows of one table or of all, in pages of bounded size.
   * @throws StoreError `corrupt` or `unavailable`.
   */
  async *pages(table?: AnyTable): AsyncGenerator<readonly RawRow[]> {
    const range = table === undefined ? {} : tableRange(table)
    await using iterator = this.#db.iterator({ ...range, ...{ highWaterMarkBytes: SCAN_CHUNK_BYTES } })
    try {
      for (;;) {
        const pairs = await iterator.nextv(SCAN_CHUNK_PAIRS)
        if (pairs.length === 0) return
        yield pairs.map(([key, value]) => [anyTableOf(key), callerKey(key), plainBytes(value)])
      }
    } catch (error) {
      throw this.#readError(error)
    }
  }

  /** Deletes the folders that killed processes left. The lock shows that no other view is open. */
  async removeLeftovers(): Promise<void> {
    for (const file of await listFiles(this.#location)) {
      const path = join(this.#location, file)
      // Another user may own it. It then only takes space.
      if (file.startsWith(VIEW) && path !== this.#folder) await Promise.allSettled([rm(path, { recursive: true })])
    }
  }

  /** Renames the store while its lock is held. Afterwards the view can only be closed. */
  async moveStore(target: string): Promise<void> {
    // Windows renames no folder with open files. The rename then also fails if another process has opened the store meanwhile.
    if (process.platform === 'win32') await this.#db.close()
    await rename(this.#location, target)
    this.#folder = join(target, basename(this.#folder))
  }

  async close(): Promise<void> {
    await this.#db.close()
    await rm(this.#folder, { recursive: true, force: true })
  }

  #readError(error: unknown): StoreError {
    const { code, message } = toStoreError(error, `cannot read the store in ${this.#location}`)
    return new StoreError(code, message.replaceAll(this.#folder, this.#location), { cause: error })
  }
}

/**
 * Writes pages of rows to the store in `location`, whatever its format, and syncs them. Each page is atomic.
 * @throws StoreError `locked`, `corrupt` or `unavailable`, and the errors of `pages`.
 */
export async function writeRows(
  location: string,
  pages: AsyncIterable<readonly RawRow[]> | Iterable<readonly RawRow[]>,
): Promise<void> {
  await using db = await openLevel(location)
  const rethrow = (error: unknown): never => {
    throw toStoreError(error, `cannot write to the store in ${location}`)
  }
  for await (const page of pages) {
    const batch = db.batch()
    for (const [table, key, value] of page) batch.put(storedKey(table, key), value)
    await batch.write().catch(rethrow)
  }
  await syncLogs(location).catch(rethrow)
}
