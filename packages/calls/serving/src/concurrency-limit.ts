/** Counts the open requests of one kind at an instance, so that no caller can take all places. */
import { type NotRun, notRun } from '@rollcall/protocol'

export class ConcurrencyLimit {
  readonly #what: string
  readonly #perCaller: number
  readonly #max: number
  readonly #byCaller = new Map<string, number>()
  #taken = 0

  constructor(what: string, perCaller: number, max: number) {
    this.#what = what
    this.#perCaller = perCaller
    this.#max = max
  }

  async run<T>(caller: string, work: () => Promise<T>): Promise<T | NotRun> {
    const hasMost = (this.#byCaller.get(caller) ?? 0) >= this.#perCaller
    if (hasMost || this.#taken >= this.#max) {
      const whose = hasMost ? `this caller has ${this.#perCaller}` : `the instance has ${this.#max}`
      return notRun('rate_limited', `${whose} open ${this.#what}; this one was not sent`)
    }
    this.#count(caller, 1)
    try {
      return await work()
    } finally {
      this.#count(caller, -1)
    }
  }

  #count(caller: string, change: number): void {
    const count = (this.#byCaller.get(caller) ?? 0) + change
    this.#taken += change
    if (count === 0) this.#byCaller.delete(caller)
    else this.#byCaller.set(caller, count)
  }
}
