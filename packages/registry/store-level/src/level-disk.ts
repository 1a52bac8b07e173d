/**
 * LevelDB in a folder, with recovery after failed writes.
 *
 * LevelDB must not be written to after a failed write. If a full disk stored only a part of a record, later records
 * follow it in the log. LevelDB acknowledges them, but drops them at the next start together with the rest of their
 * block. If a sync failed, LevelDB rejects all writes until it is reopened, and the failed batch may then appear. This
 * applies to leveldb 1.20, which classic-level 3 uses.
 *
 * After a failure, the next write first repairs the store. It reads the values that the failed batch would have
 * replaced. Then it reopens LevelDB, which moves the valid part of the log to a synced table, and restores these values.
 * The failed batch therefore has no effect, unless the process ends between the failure and the repair. Until the
 * repair, reads return the state before the failure.
 */
import { StoreError } from '@rollcall/core'
import { SCAN_CHUNK_BYTES, SCAN_CHUNK_PAIRS } from './constants.ts'
import type { CommitTarget } from './group-commit.ts'
import { toStoreError } from './level-errors.ts'
import type { ByteLevel, LevelOp, LevelRange } from './level-types.ts'
import { openLevel } from './open-level.ts'
import { requireCurrentFormat } from './store-format.ts'
import { syncLogs } from './sync-logs.ts'

interface Failure {
  /** Operations of the failed batch. Empty if only a sync failed. */
  readonly ops: readonly LevelOp[]
  /** Operations that restore the previous values, once these have been read. */
  undo: readonly LevelOp[] | undefined
}

export class LevelDisk implements CommitTarget {
  readonly #location: string
  #db: ByteLevel
  #failure: Failure | undefined

  private constructor(location: string, db: ByteLevel) {
    this.#location = location
    this.#db = db
  }

  /** @throws StoreError `locked`, `corrupt`, `too_new` or `unavailable`. */
  static async open(location: string): Promise<LevelDisk> {
    const db = await openLevel(location)
    try {
      await requireCurrentFormat(db)
    } catch (error) {
      await db.close()
      throw toStoreError(error, `cannot open the store in ${location}`)
    }
    return new LevelDisk(location, db)
  }

  /** @throws StoreError `unavailable`. */
  async commit(ops: readonly LevelOp[], options: { readonly sync: boolean }): Promise<void> {
    await this.#guard(ops, () => {
      // Takes a third of the processor time of a batch that is passed as a list.
      const batch = this.#db.batch()
      for (const op of ops) {
        if (op.type === 'put') batch.put(op.key, op.value)
        else batch.del(op.key)
      }
      return batch.write(options)
    })
  }

  /** @throws StoreError `unavailable`. */
  async sync(): Promise<void> {
    await this.#guard([], () => syncLogs(this.#location))
  }

  /**
   * Returns the value of a stored key.
   * @throws the error of LevelDB.
   */
  async get(key: Uint8Array): Promise<Uint8Array | undefined> {
    return this.#db.get(key)
  }

  /**
   * Yields the pairs of a range in bounded chunks, from a snapshot taken at the first request.
   * @throws the error of LevelDB.
   */
  async *chunks<Key>(range: LevelRange<Key>): AsyncGenerator<readonly (readonly [Key, Uint8Array])[]> {
    await using iterator = this.#db.iterator<Key, Uint8Array>({ ...range, highWaterMarkBytes: SCAN_CHUNK_BYTES })
    // Never rejects, because the caller may leave before anyone looks at the error.
    const read = () => Promise.allSettled([iterator.nextv(SCAN_CHUNK_PAIRS)])
    let next = read()
    for (;;) {
      const [chunk] = await next
      if (chunk.status === 'rejected') throw chunk.reason
      if (chunk.value.length === 0) return
      // LevelDB reads the next chunk while the caller works on this one.
      next = read()
      yield chunk.value
    }
  }

  /**
   * Syncs all writes and closes LevelDB, even if the sync fails.
   * @throws StoreError `unavailable`.
   */
  async close(): Promise<void> {
    try {
      await this.sync()
    } finally {
      await this.#db.close()
    }
  }

  async #guard(ops: readonly LevelOp[], write: () => Promise<void>): Promise<void> {
    try {
      if (this.#failure !== undefined) await this.#repair(this.#failure)
      this.#failure = { ops, undo: undefined }
      await write()
      this.#failure = undefined
    } catch (error) {
      const cause = toStoreError(error, `cannot write to the store in ${this.#location}`)
      throw new StoreError('unavailable', cause.message, { cause: error })
    }
  }

  /** Repairs the store after a failed write. If it fails, the next write starts the repair again. */
  async #repair(failure: Failure): Promise<void> {
    failure.undo ??= await this.#valuesBefore(failure.ops)
    await this.#db.close()
    const reopened = await openLevel(this.#location)
    try {
      await reopened.batch([...failure.undo], { sync: true })
    } catch (error) {
      await reopened.close()
      throw error
    }
    // Replaces the database only after the repair, so that readers never see the failed batch.
    this.#db = reopened
    this.#failure = undefined
  }

  async #valuesBefore(ops: readonly LevelOp[]): Promise<readonly LevelOp[]> {
    const keys = ops.map(({ key }) => key)
    const values: readonly (Uint8Array | undefined)[] = await this.#db.getMany(keys)
    return keys.map((key, index) => {
      const value = values[index]
      return value === undefined ? { type: 'del', key } : { type: 'put', key, value }
    })
  }
}
