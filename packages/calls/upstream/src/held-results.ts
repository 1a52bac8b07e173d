/**
 * Bounds the memory that large results take in a watcher. Beyond a part of the heap, it reads only one of them at a time, and the other
 * servers wait with theirs. All servers share the budget, as they share the heap. Small results never wait.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { getHeapStatistics } from 'node:v8'

/** A result is in memory several times: in pieces, as a text, parsed, and as bytes for the tunnel. */
const HELD_MAX = getHeapStatistics().heap_size_limit / 16
export const LARGE_RESULT_CHARS: number = 256 * 1024

/** A server that stops in the middle of a result loses its turn after this time. */
const SILENT_MS = 1_000

/** The large results that are arriving, the oldest first. */
const arriving = new Set<ArrivingResult>()
const held = { arrivingChars: 0, unsentChars: 0 }
let room = Promise.withResolvers<void>()

const announceRoom = (): void => {
  room.resolve()
  room = Promise.withResolvers()
}

/** Counts a result that has yet to leave for its node. Returns the function to call once it has. */
export const holdUnsent = (chars: number): (() => void) => {
  held.unsentChars += chars
  return () => {
    held.unsentChars -= chars
    announceRoom()
  }
}

/** Counts the messages of one stream, one after the other. */
export class ArrivingResult {
  #chars = 0
  /** Infinite while it waits, because its server is then not silent. */
  #heardMs = 0

  /** Returns a promise if the stream must pause until then. */
  add(chars: number): Promise<void> | undefined {
    this.#chars += chars
    if (this.#chars < LARGE_RESULT_CHARS) return undefined
    held.arrivingChars += arriving.has(this) ? chars : this.#chars
    arriving.add(this)
    this.#heardMs = performance.now()
    return this.#mayGoOn() ? undefined : this.#wait()
  }

  /** Call it when the message is complete, or will never be. */
  end(): void {
    const chars = this.#chars
    this.#chars = 0
    if (!arriving.delete(this)) return
    held.arrivingChars -= chars
    announceRoom()
  }

  async #wait(): Promise<void> {
    this.#heardMs = Number.POSITIVE_INFINITY
    while (arriving.has(this) && !this.#mayGoOn())
      await Promise.race([room.promise, delay(SILENT_MS, 0, { ref: false })])
    this.#heardMs = performance.now()
  }

  /** The oldest waits only for the nodes, or parts of results could fill the budget and wait for each other. */
  #mayGoOn(): boolean {
    const isOldest = arriving.values().find((one) => performance.now() - one.#heardMs < SILENT_MS) === this
    return held.unsentChars + (isOldest ? 0 : held.arrivingChars) < HELD_MAX
  }
}
