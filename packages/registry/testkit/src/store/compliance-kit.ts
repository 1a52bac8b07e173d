import type { KeyRange, Store, StoreOp, Table } from '@rollcall/core'

/** Open store under test, with functions to reopen it and to clean up. */
export interface StoreUnderTest {
  readonly store: Store
  /** Closes the current store and opens its data again. */
  reopen(): Promise<Store>
  /** Closes the current store and deletes its data. */
  dispose(): Promise<void>
}

export type MakeStore = () => Promise<StoreUnderTest>

/** Runs a test body with a new store and always disposes of it. */
export function withStore(make: MakeStore, body: (store: Store, reopen: () => Promise<Store>) => Promise<void>) {
  return async (): Promise<void> => {
    const subject = await make()
    try {
      await body(subject.store, () => subject.reopen())
    } finally {
      await subject.dispose()
    }
  }
}

/** Tables that compliance tests may fill and scan. An adapter may store its own data in `meta`. */
export const FREE_TABLES = ['entry', 'beat', 'member', 'audit'] as const satisfies readonly Table[]

export const durable = { durable: true } as const
export const notDurable = { durable: false } as const

/** Converts numbers, or text as UTF-8, to bytes. */
export function bytes(content: string | readonly number[]): Uint8Array {
  return typeof content === 'string' ? new TextEncoder().encode(content) : Uint8Array.from(content)
}

export function put(table: Table, key: string | readonly number[], value: string | readonly number[] = ''): StoreOp {
  return { kind: 'put', table, key: bytes(key), value: bytes(value) }
}

export function del(table: Table, key: string | readonly number[]): StoreOp {
  return { kind: 'del', table, key: bytes(key) }
}

/** Returns all pairs of a scan as arrays of numbers, which are easy to compare and print. */
export async function scanAll(store: Store, table: Table, range?: KeyRange): Promise<[number[], number[]][]> {
  const pairs: [number[], number[]][] = []
  for await (const [key, value] of store.scan(table, range)) pairs.push([[...key], [...value]])
  return pairs
}

/** Returns the keys of a scan. */
export async function scanKeys(store: Store, table: Table, range?: KeyRange): Promise<number[][]> {
  return (await scanAll(store, table, range)).map(([key]) => key)
}

/** Returns the value of a key as text. */
export async function getText(store: Store, table: Table, key: string): Promise<string | undefined> {
  const value = await store.get(table, bytes(key))
  return value === undefined ? undefined : new TextDecoder().decode(value)
}
