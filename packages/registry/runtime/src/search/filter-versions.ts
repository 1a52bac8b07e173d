/**
 * The versions of a filter that readers have seen, so that they can fetch only what changed (X2). A version is made when someone
 * asks: a node that nobody links to keeps nothing here.
 */
import type { FilterVersion } from '@rollcall/core'
import type { FilterBits } from '@rollcall/protocol'

/** A change takes five bytes in an answer. Beyond this share of changed bytes, the whole filter is hardly larger. */
const KEPT_SHARE = 1 / 8

export class FilterVersions {
  readonly #run: string
  #shown: FilterBits | undefined
  /** Positions of the bytes that changed, oldest first. */
  #changed: number[] = []
  /** Number of the version before the first kept change. Each change adds one. */
  #oldest = 0

  constructor(run: string) {
    this.#run = run
  }

  update(bits: FilterBits): void {
    const shown = this.#shown
    const keptMax = Math.floor(bits.bytes.length * KEPT_SHARE)
    const isSameSize = shown?.bitCount === bits.bitCount && shown.hashCount === bits.hashCount
    const positions = isSameSize ? differences(shown.bytes, bits.bytes, keptMax) : undefined
    if (shown === undefined || positions === undefined) {
      this.#shown = { ...bits, bytes: bits.bytes.slice() }
      this.#oldest += this.#changed.length + 1
      this.#changed = []
      return
    }
    for (const position of positions) {
      shown.bytes[position] = bits.bytes[position] as number
      this.#changed.push(position)
    }
    const dropped = Math.max(0, this.#changed.length - keptMax)
    this.#changed.splice(0, dropped)
    this.#oldest += dropped
  }

  read(known: readonly string[]): FilterVersion | undefined {
    if (this.#shown === undefined) return undefined
    const prefix = `${this.#run}.`
    const current = { version: `${prefix}${this.#oldest + this.#changed.length}`, ...this.#shown }
    const since = known.find((version) => version.startsWith(prefix))
    const start = Number(since?.slice(prefix.length)) - this.#oldest
    if (since === undefined || !Number.isInteger(start) || start < 0 || start > this.#changed.length) return current
    return { changes: { since, positions: this.#changed.slice(start) }, ...current }
  }
}

/** Returns the positions at which two arrays of equal length differ; undefined if there are more than `max`. */
const differences = (before: Uint8Array, after: Uint8Array, max: number): number[] | undefined => {
  const positions: number[] = []
  for (let at = 0; at < after.length; at += 1)
    if (before[at] !== after[at] && positions.push(at) > max) return undefined
  return positions
}
