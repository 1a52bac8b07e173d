/**
 * Bounds the large results that a node holds, from their first byte until their callers have read them. Their tools have run, so none
 * may be dropped. A result without room waits at its watcher, which in turn makes its server wait.
 */
import { partOfHeap } from '@rollcall/http'

const HELD_BYTES_MAX = partOfHeap(1 / 4, 256 * 1024 * 1024)

interface Waiting {
  readonly caller: string
  readonly bytes: number
  admit(): void
}

export class ResultRoom {
  readonly #bytesMax: number
  readonly #byCaller = new Map<string, number>()
  readonly #waiting = new Set<Waiting>()
  #heldBytes = 0

  constructor(bytesMax: number = HELD_BYTES_MAX) {
    this.#bytesMax = bytesMax
  }

  /** Resolves with the function that gives the room back, which must be called once. Rejects if the signal aborts first. */
  take(caller: string, bytes: number, signal: AbortSignal): Promise<() => void> {
    return new Promise((resolve, reject) => {
      signal.throwIfAborted()
      const giveBack = (): void => {
        this.#count(caller, -bytes)
        this.#admitWaiting()
      }
      const leave = (): void => {
        this.#waiting.delete(waiting)
        reject(signal.reason)
      }
      const admit = (): void => {
        signal.removeEventListener('abort', leave)
        resolve(giveBack)
      }
      const waiting = { caller, bytes, admit }
      signal.addEventListener('abort', leave)
      this.#waiting.add(waiting)
      this.#admitWaiting()
    })
  }

  /** One caller gets at most half of the room, so that its slow connection does not hold up all others. */
  #admitWaiting(): void {
    for (const waiting of this.#waiting) {
      if (this.#heldBytes >= this.#bytesMax) return
      if ((this.#byCaller.get(waiting.caller) ?? 0) >= this.#bytesMax / 2) continue
      this.#waiting.delete(waiting)
      this.#count(waiting.caller, waiting.bytes)
      waiting.admit()
    }
  }

  #count(caller: string, change: number): void {
    const bytes = (this.#byCaller.get(caller) ?? 0) + change
    this.#heldBytes += change
    if (bytes === 0) this.#byCaller.delete(caller)
    else this.#byCaller.set(caller, bytes)
  }
}
