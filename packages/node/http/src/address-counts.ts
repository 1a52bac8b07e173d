import { limitKeyOf } from './address.ts'

/** Counts open connections in total and per address, for limits. */
export class AddressCounts {
  readonly #perAddress = new Map<string, number>()
  #total = 0

  get total(): number {
    return this.#total
  }

  of(address: string): number {
    return this.#perAddress.get(limitKeyOf(address)) ?? 0
  }

  /** Counts an opened (1) or closed (-1) connection. */
  add(address: string, change: 1 | -1): void {
    const key = limitKeyOf(address)
    const count = (this.#perAddress.get(key) ?? 0) + change
    this.#total += change
    if (count === 0) this.#perAddress.delete(key)
    else this.#perAddress.set(key, count)
  }
}
