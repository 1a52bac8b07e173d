/** Remembers who was lately refused for lack of a token, so that an operator finds the programs that a closed cluster locks out. */
import { type Clock, nodeName, type RegistryState, type TokenlessCallers } from '@rollcall/core'
import { REPORT_ADDRESSES_MAX } from '@rollcall/protocol'

const KEPT_MS = 15 * 60_000

export class Tokenless {
  readonly #clock: Clock
  /** The time of the last refusal by address, the oldest first. */
  readonly #refusedMs = new Map<string, number>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  note(address: string): void {
    this.#refusedMs.delete(address)
    this.#refusedMs.set(address, this.#clock.monotonicMs())
    const [oldest = ''] = this.#refusedMs.keys()
    if (this.#refusedMs.size > REPORT_ADDRESSES_MAX) this.#refusedMs.delete(oldest)
  }

  /** Sorted, so that the report of this node changes only when the set does. */
  here(): readonly string[] {
    const sinceMs = this.#clock.monotonicMs() - KEPT_MS
    return [...this.#refusedMs].flatMap(([address, atMs]) => (atMs > sinceMs ? address : [])).sort()
  }

  atAllNodes({ members }: RegistryState, ownName: string): readonly TokenlessCallers[] {
    const others = members
      .reporting()
      .map(({ id, report }) => ({ node: nodeName(id, members.get(id)), addresses: report.tokenless }))
    return [{ node: ownName, addresses: this.here() }, ...others].filter(({ addresses }) => addresses.length > 0)
  }
}
