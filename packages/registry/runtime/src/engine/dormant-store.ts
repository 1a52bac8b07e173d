/** Reads the purged tombstones on disk (T4). Only the engine writes them. */
import {
  DORMANT_TOTAL_KEY,
  type DormantLookups,
  hashValue,
  type ItemRange,
  type Log,
  momentKey,
  NO_DORMANT,
  type OrderedItem,
  orderKey,
  type RegistryState,
  readDormantRow,
  readDormantTotal,
  readOrderRow,
  type Store,
  wrapped,
} from '@rollcall/core'
import { type EntityId, type Result, type Tombstone, utf8 } from '@rollcall/protocol'

export interface DormantStoreInit {
  readonly state: RegistryState
  readonly store: Store
  readonly log: Log
}

/** Rows after a cutoff that are subtracted from the total. Nodes name about the same cutoff, so there are usually none. */
const LATER_ROWS_MAX = 65_536

export class DormantStore {
  readonly #init: DormantStoreInit

  constructor(init: DormantStoreInit) {
    this.#init = init
  }

  /** @throws StoreError if the store cannot be read. */
  async lookUp(ids: readonly EntityId[]): Promise<DormantLookups> {
    return new Map(await Promise.all(ids.map(async (id) => [id, await this.#get(id)] as const)))
  }

  async #get(id: EntityId): Promise<Tombstone | undefined> {
    const { state, store } = this.#init
    const value = state.dormant.total.count === 0 ? undefined : await store.get('dormant', utf8(id))
    return value === undefined ? undefined : this.#valid(readDormantRow(id, value))
  }

  /** Yields the items of a range, ordered by the time of their deregistration. */
  async *items(
    { lower, upper }: ItemRange,
    options: { readonly reverse?: boolean; readonly limit?: number } = {},
  ): AsyncGenerator<OrderedItem> {
    const range = { ...(lower && { gte: orderKey(lower) }), ...(upper && { lt: orderKey(upper) }), ...options }
    for await (const [key, hash] of this.#init.store.scan('dormantOrder', range)) {
      const item = this.#valid(readOrderRow(key, hash))
      if (item !== undefined) yield item
    }
  }

  async oldest(limit: number): Promise<readonly OrderedItem[]> {
    const items: OrderedItem[] = []
    for await (const item of this.items({ lower: undefined, upper: undefined }, { limit })) items.push(item)
    return items
  }

  /** Returns the sum of the hashes before a time; undefined if a purge interfered or too many lie after it. */
  async sumBefore(timeMs: number): Promise<bigint | undefined> {
    const total = await this.#totalSum()
    let [sum, rows] = [total, 0]
    for await (const { hash } of this.items({ lower: momentKey(timeMs), upper: undefined })) {
      if (++rows > LATER_ROWS_MAX) return undefined
      sum -= hashValue(hash)
    }
    return total === (await this.#totalSum()) ? wrapped(sum) : undefined
  }

  /** The total in memory is ahead of the rows while a batch is written. */
  async #totalSum(): Promise<bigint> {
    const value = await this.#init.store.get('meta', DORMANT_TOTAL_KEY)
    return ((value && this.#valid(readDormantTotal(value))) ?? NO_DORMANT).sum
  }

  #valid<T>(row: Result<T>): T | undefined {
    if (row.ok) return row.value
    this.#init.log.error('skipped an unreadable purged tombstone in the store', { reason: row.message })
    return undefined
  }
}
