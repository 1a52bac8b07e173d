import type { Clock, KeyRange, Store, StoreOp, Table } from '@rollcall/core'

/** Store with delayed, sequential writes. */
export class SimStore implements Store {
  readonly #inner: Store
  readonly #clock: Clock
  readonly #delayMs: () => number
  #last: Promise<unknown> = Promise.resolve()
  #underWay = 0

  constructor(inner: Store, clock: Clock, delayMs: () => number) {
    this.#inner = inner
    this.#clock = clock
    this.#delayMs = delayMs
  }

  open(): Promise<void> {
    return this.#inner.open()
  }

  get(table: Table, key: Uint8Array): Promise<Uint8Array | undefined> {
    return this.#inner.get(table, key)
  }

  scan(table: Table, range?: KeyRange): AsyncIterable<readonly [key: Uint8Array, value: Uint8Array]> {
    return this.#inner.scan(table, range)
  }

  pages(table: Table): ReturnType<Store['pages']> {
    return this.#inner.pages(table)
  }

  snapshot(): ReturnType<Store['snapshot']> {
    return this.#inner.snapshot()
  }

  write(batch: readonly StoreOp[], options: { readonly durable: boolean }): Promise<void> {
    const delayMs = this.#delayMs()
    if (delayMs === 0 && this.#underWay === 0) return this.#inner.write(batch, options)
    this.#underWay++
    const write = this.#last
      .then(() => new Promise<void>((resolve) => this.#clock.schedule(delayMs, resolve)))
      .then(() => this.#inner.write(batch, options))
      .finally(() => this.#underWay--)
    // The next write waits for this one even if it fails. Only the caller of this write receives the error.
    this.#last = write.catch((error: unknown) => error)
    return write
  }

  close(): Promise<void> {
    return this.#inner.close()
  }
}
