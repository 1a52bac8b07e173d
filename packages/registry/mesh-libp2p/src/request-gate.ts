import type { NodeId } from '@rollcall/protocol'

export interface GateInit {
  readonly runningMax: number
  readonly runningPerPeerMax: number
  readonly waitingMax: number
  /** Maximum of those per peer. */
  readonly waitingPerPeerMax: number
}

interface Waiter {
  readonly peer: NodeId
  admit(): void
}

/**
 * Limits concurrent requests, in total and per peer. The next request is the oldest one of the peer with the fewest
 * running. A peer with many requests therefore delays mostly itself (G7).
 */
export class RequestGate {
  readonly #init: GateInit
  readonly #waiting: Waiter[] = []
  readonly #runningByPeer = new Map<NodeId, number>()
  #running = 0

  constructor(init: GateInit) {
    this.#init = init
  }

  get waiting(): number {
    return this.#waiting.length
  }

  /** Returns true if a request of `peer` could run at once. */
  isFree(peer: NodeId): boolean {
    return this.#running < this.#init.runningMax && this.#runningOf(peer) < this.#init.runningPerPeerMax
  }

  /**
   * Waits for a slot and resolves with the function that releases it. Resolves with undefined if too many requests
   * wait. Rejects with the reason of `signal` if it aborts first.
   */
  enter(peer: NodeId, signal: AbortSignal): Promise<(() => void) | undefined> {
    if (signal.aborted) return Promise.reject(signal.reason)
    if (this.isFree(peer)) return Promise.resolve(this.#take(peer))
    const { waitingMax, waitingPerPeerMax } = this.#init
    const waitingOfPeer = this.#waiting.filter((waiter) => waiter.peer === peer).length
    if (this.#waiting.length >= waitingMax || waitingOfPeer >= waitingPerPeerMax) return Promise.resolve(undefined)
    return new Promise((resolve, reject) => {
      const waiter: Waiter = {
        peer,
        admit: () => {
          signal.removeEventListener('abort', onAbort)
          resolve(this.#take(peer))
        },
      }
      const onAbort = () => {
        this.#waiting.splice(this.#waiting.indexOf(waiter), 1)
        reject(signal.reason)
      }
      signal.addEventListener('abort', onAbort, { once: true })
      this.#waiting.push(waiter)
    })
  }

  #take(peer: NodeId): () => void {
    this.#running++
    this.#runningByPeer.set(peer, this.#runningOf(peer) + 1)
    let released = false
    return () => {
      if (released) return
      released = true
      this.#running--
      const left = this.#runningOf(peer) - 1
      if (left > 0) this.#runningByPeer.set(peer, left)
      else this.#runningByPeer.delete(peer)
      this.#admitNext()
    }
  }

  #admitNext(): void {
    let next: Waiter | undefined
    for (const waiter of this.#waiting) {
      if (!this.isFree(waiter.peer)) continue
      if (next === undefined || this.#runningOf(waiter.peer) < this.#runningOf(next.peer)) next = waiter
    }
    if (next === undefined) return
    this.#waiting.splice(this.#waiting.indexOf(next), 1)
    next.admit()
  }

  #runningOf(peer: NodeId): number {
    return this.#runningByPeer.get(peer) ?? 0
  }
}
