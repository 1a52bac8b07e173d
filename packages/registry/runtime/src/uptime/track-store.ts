/**
 * Keeps tracks on disk. A write adds one row per subject that changed, and reads nothing. A sweep later joins the rows of
 * each subject, prunes them, and deletes those of subjects that are gone.
 */
import type { Clock, Store, StoreOp } from '@rollcall/core'
import { fromUtf8, utf8 } from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'
import { append, CHANGES_MAX, decodeNumbers, encodeNumbers, pruned, type Track } from './track.ts'

/** Row with the number of the next write, and the time up to which the rows are complete. */
const HEAD_KEY = utf8('uptime')
const SWEPT_AT_ONCE = 100
const NUMBER_CHARS = 10
/** Each row of the list of services reads some tracks, and the dashboard asks for its page again and again. */
const READ_MAX = 2_000

interface Batch {
  readonly number: number
  readonly changes: Map<string, number[]>
}

interface Stored {
  readonly id: string
  readonly keys: Uint8Array[]
  readonly track: Track
  newest: number
}

const keyOf = (id: string, number: number): Uint8Array =>
  utf8(`${id}/${number.toString(16).padStart(NUMBER_CHARS, '0')}`)
/** Returns the first key after those of a subject. */
const endOf = (id: string): Uint8Array => utf8(`${id}0`)

export class TrackStore {
  readonly #store: Store
  readonly #clock: Clock
  /** Tracks that have not changed since they were read. */
  readonly #read = new LruMap<string, Promise<Track>>(READ_MAX)
  #open: Batch = { number: 0, changes: new Map() }
  /** Batch whose write is running or has failed. */
  #closed: (Batch & { readonly untilMs: number }) | undefined

  constructor(init: { readonly store: Store; readonly clock: Clock }) {
    this.#store = init.store
    this.#clock = init.clock
  }

  /** Returns the time up to which the previous process wrote all changes. Call it before the first `add`. */
  async load(): Promise<number | undefined> {
    const [number = 0, untilMs] = decodeNumbers((await this.#store.get('meta', HEAD_KEY)) ?? new Uint8Array())
    this.#open = { number, changes: new Map() }
    return untilMs
  }

  /** Number of subjects whose changes wait for the next write. */
  get waiting(): number {
    return this.#open.changes.size
  }

  add(id: string, change: number): void {
    this.#read.delete(id)
    const changes = this.#open.changes.get(id)
    if (changes === undefined) this.#open.changes.set(id, [change])
    else if (changes.push(change) > 2 * CHANGES_MAX) changes.splice(0, CHANGES_MAX)
  }

  /** Writes the waiting changes, after those of a failed write. Returns the number of rows. Calls must not overlap. */
  async write(untilMs: number): Promise<number> {
    const repeated = await this.#writeClosed()
    this.#closed = { ...this.#open, untilMs }
    this.#open = { number: this.#open.number + 1, changes: new Map() }
    return repeated + (await this.#writeClosed())
  }

  async #writeClosed(): Promise<number> {
    if (this.#closed === undefined) return 0
    const { number, changes, untilMs } = this.#closed
    const batch: StoreOp[] = [
      { kind: 'put', table: 'meta', key: HEAD_KEY, value: encodeNumbers([number + 1, untilMs]) },
    ]
    for (const [id, added] of changes)
      batch.push({ kind: 'put', table: 'uptime', key: keyOf(id, number), value: encodeNumbers(added) })
    await this.#store.write(batch, { durable: false })
    this.#closed = undefined
    return changes.size
  }

  async read(id: string): Promise<Track> {
    try {
      return pruned(await this.#read.getOrCompute(id, () => this.#readAnew(id)), this.#clock.wallMs())
    } catch (error) {
      this.#read.delete(id)
      throw error
    }
  }

  async #readAnew(id: string): Promise<Track> {
    const unwritten = [this.#closed, this.#open]
    let found: Pick<Stored, 'track' | 'newest'> = { track: [], newest: -1 }
    for await (const stored of this.#subjects({ gte: utf8(`${id}/`), lt: endOf(id) })) found = stored
    for (const batch of unwritten) {
      if (batch === undefined || batch.number <= found.newest) continue
      for (const change of batch.changes.get(id) ?? []) append(found.track, change)
    }
    return found.track
  }

  /** Yields the written tracks of the subjects whose ids start with `prefix`. */
  async *tracks(prefix: string): AsyncGenerator<readonly [id: string, track: Track]> {
    for await (const { id, track } of this.#subjects({ gte: utf8(prefix), lt: utf8(`${prefix}~`) }))
      yield [id, pruned(track, this.#clock.wallMs())]
  }

  /**
   * Sweeps about `rows` rows after the subject `after`, and deletes the subjects that `keeps` rejects. Returns the last
   * subject, or undefined at the end of the table. Calls must not overlap.
   */
  async sweep(
    { after, rows }: { readonly after: string | undefined; readonly rows: number },
    keeps: (id: string, track: Track) => boolean,
  ): Promise<string | undefined> {
    const batch: StoreOp[] = []
    const gone: string[] = []
    let left = rows
    let swept = 0
    let last: string | undefined
    for await (const { id, keys, track } of this.#subjects(after === undefined ? {} : { gte: endOf(after) })) {
      // The store delivers a thousand rows at once, and a search would wait for all of them.
      if (++swept % SWEPT_AT_ONCE === 0) await new Promise<void>((resolve) => this.#clock.schedule(0, resolve))
      const kept = keeps(id, track) ? pruned(track, this.#clock.wallMs()) : []
      left -= keys.length
      if (kept.length === 0) gone.push(id)
      if (keys.length > 1 || kept.length < track.length || kept.length === 0) {
        // The joined row takes the place of the newest one, and so stays before those that are written meanwhile.
        const key = kept.length === 0 ? undefined : keys.pop()
        if (key !== undefined) batch.push({ kind: 'put', table: 'uptime', key, value: encodeNumbers(kept) })
        for (const old of keys) batch.push({ kind: 'del', table: 'uptime', key: old })
      }
      if (left > 0) continue
      last = id
      break
    }
    if (batch.length > 0) await this.#store.write(batch, { durable: false })
    for (const id of gone) this.#read.delete(id)
    return last
  }

  async *#subjects(range: { readonly gte?: Uint8Array; readonly lt?: Uint8Array }): AsyncGenerator<Stored> {
    let stored: Stored | undefined
    for await (const [key, value] of this.#store.scan('uptime', range)) {
      const text = fromUtf8(key) ?? ''
      const id = text.slice(0, -NUMBER_CHARS - 1)
      if (stored !== undefined && stored.id !== id) yield stored
      if (stored?.id !== id) stored = { id, keys: [], track: [], newest: -1 }
      stored.keys.push(key)
      stored.newest = Number.parseInt(text.slice(-NUMBER_CHARS), 16)
      for (const change of decodeNumbers(value)) append(stored.track, change)
    }
    if (stored !== undefined) yield stored
  }
}
