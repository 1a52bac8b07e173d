import {
  type KeyRange,
  type Metrics,
  type Store,
  StoreError,
  type StoreOp,
  type Table,
  type TextKeyRow,
} from '@rollcall/core'
import { GroupCommit } from './group-commit.ts'
import { callerKey, plainBytes, storedKey, storedRange, tableOf, textRange, toLevelOp, WHOLE_RANGE } from './keys.ts'
import { LevelDisk } from './level-disk.ts'
import { toStoreError } from './level-errors.ts'

export interface LevelStoreInit {
  /**
   * Folder of the store, absolute or relative to the working directory. Created if absent. Only one process can use it
   * at a time.
   */
  readonly location: string
  /**
   * Receives `store_write_seconds{durable}` (duration of a `write`, including queueing), `queue_length{queue="store"}`
   * and `dropped_total{queue="store"}`. Default: none.
   */
  readonly metrics?: Metrics
}

interface Opened {
  readonly disk: LevelDisk
  readonly commits: GroupCommit
}

/**
 * Implements the store port with LevelDB. Concurrent durable writes share one sync (group-commit.ts), failed writes are
 * repaired (level-disk.ts), and tables are key ranges (keys.ts).
 *
 * The key `schema_version` in the table `meta` is reserved (store-format.ts). Earlier formats must be migrated first.
 *
 * An instance can be opened and closed only once. The caller must not change the arrays passed to `write` until its
 * promise settles.
 */
export class LevelStore implements Store {
  readonly #location: string
  readonly #metrics: Metrics | undefined
  #opened: Opened | undefined
  #opening: Promise<void> | undefined
  #closing: Promise<void> | undefined

  constructor(init: LevelStoreInit) {
    this.#location = init.location
    this.#metrics = init.metrics
  }

  /**
   * Can be retried after a failure.
   * @throws StoreError as documented in the port, also `unavailable` if the folder cannot be used (permissions, full
   * disk).
   */
  async open(): Promise<void> {
    if (this.#closing !== undefined) throw notOpen()
    this.#opening ??= this.#open().finally(() => {
      this.#opening = undefined
    })
    await this.#opening
  }

  /** @throws StoreError `corrupt`, `unavailable` or `closed`. */
  async get(table: Table, key: Uint8Array): Promise<Uint8Array | undefined> {
    const { disk } = this.#use()
    try {
      const value = await disk.get(storedKey(table, key))
      return value === undefined ? undefined : plainBytes(value)
    } catch (error) {
      throw this.#readError(error)
    }
  }

  /**
   * Iterates over a snapshot taken at the first request, without later writes. The snapshot is held until the iteration
   * ends or is closed with `return`, which `for await` does automatically.
   * @throws StoreError `corrupt`, `unavailable` or `closed`; RangeError if `limit` is not a non-negative integer.
   */
  async *scan(table: Table, range: KeyRange = {}): AsyncGenerator<readonly [key: Uint8Array, value: Uint8Array]> {
    const { disk } = this.#use()
    const levelRange = storedRange(table, range)
    try {
      for await (const chunk of disk.chunks(levelRange)) {
        for (const [key, value] of chunk) {
          this.#use()
          yield [callerKey(key), plainBytes(value)]
        }
      }
    } catch (error) {
      throw this.#readError(error)
    }
  }

  /** @throws StoreError `corrupt`, `unavailable` or `closed`. */
  async *pages(table: Table): AsyncGenerator<readonly TextKeyRow[]> {
    const { disk } = this.#use()
    try {
      for await (const chunk of disk.chunks(textRange(table))) {
        this.#use()
        yield chunk.map(([key, value]) => [key.slice(1), plainBytes(value)])
      }
    } catch (error) {
      throw this.#readError(error)
    }
  }

  /**
   * Yields all pairs of all tables from one snapshot, ordered by table number and key. Includes the schema version, so
   * that a copy is migrated when it is opened.
   * @throws StoreError `corrupt`, `unavailable` or `closed`.
   */
  async *snapshot(): AsyncGenerator<readonly [table: Table, key: Uint8Array, value: Uint8Array]> {
    const { disk } = this.#use()
    try {
      for await (const chunk of disk.chunks(WHOLE_RANGE)) {
        for (const [stored, value] of chunk) {
          this.#use()
          yield [tableOf(stored), callerKey(stored), plainBytes(value)]
        }
      }
    } catch (error) {
      throw this.#readError(error)
    }
  }

  /** @throws StoreError `unavailable` if the write fails or the queue is full, `closed`. */
  async write(batch: readonly StoreOp[], options: { readonly durable: boolean }): Promise<void> {
    const { commits } = this.#use()
    const startMs = performance.now()
    await commits.push(batch.map(toLevelOp), options.durable)
    const seconds = (performance.now() - startMs) / 1000
    this.#metrics?.observe('store_write_seconds', seconds, { durable: String(options.durable) })
  }

  /**
   * Closes the store after all pending writes.
   * @throws StoreError `unavailable` if the last sync fails. The store is closed anyway.
   */
  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  async #open(): Promise<void> {
    if (this.#opened !== undefined) return
    const disk = await LevelDisk.open(this.#location)
    this.#opened = { disk, commits: new GroupCommit(disk, this.#metrics) }
  }

  async #close(): Promise<void> {
    // The caller of `open` receives its error. Here it only means that there is nothing to close.
    await Promise.allSettled([this.#opening])
    if (this.#opened === undefined) return
    await this.#opened.commits.idle()
    await this.#opened.disk.close()
  }

  #use(): Opened {
    if (this.#opened === undefined || this.#closing !== undefined) throw notOpen()
    return this.#opened
  }

  /** Converts errors of reads that were interrupted by closing the store to `closed`. */
  #readError(error: unknown): unknown {
    if (this.#closing !== undefined) return notOpen()
    return toStoreError(error, `cannot read the store in ${this.#location}`)
  }
}

function notOpen(): StoreError {
  return new StoreError('closed', 'the store is not open')
}
