/**
 * Allows a node one repair at a time, its own or that of a peer (S1). This bounds memory and verification, and entries that
 * one repair transfers are not requested again by the next.
 *
 * The lock goes to the node that held it longest ago, this node included, so that no peer can monopolize a node (S1b). The
 * others receive `busy` and retry: two nodes that queued for each other could deadlock.
 */
import type { Clock } from '@rollcall/core'
import type { NodeId } from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'

/** A peer that sends nothing for this long has aborted its repair. */
const SILENT_MS = 5_000
/** Longest repair while others wait. Repaired entries stay repaired, so the next repair continues from there. */
const HOLD_MS = 10_000
/** A waiting peer that has not retried for this long has given up. Peers retry within 2 s. */
const WAITING_MS = 3_000
/** Peers whose last repair is remembered. */
const SERVED_MAX = 1_024

/** Another repair holds the lock. Retry soon. */
export class Busy extends Error {}

interface Holder {
  readonly peer: NodeId
  /** This node began the repair. */
  readonly isOwn: boolean
  readonly sinceMs: number
  heardMs: number
}

export interface SyncLockInit {
  readonly clock: Clock
  readonly self: NodeId
  /** A node that is not ready waits for no peer: only its own sync makes it ready (S4). */
  readonly isReady: () => boolean
}

export class SyncLock {
  readonly #init: SyncLockInit
  #own: Promise<unknown> = Promise.resolve()
  /** Own repairs that wait for the previous one. */
  #ownWaiting = 0
  #holder: Holder | undefined
  /** Start of the first repair. */
  #firstMs = Number.POSITIVE_INFINITY
  /** Time of the last attempt of each waiting node; this node has its own id. */
  readonly #waiting = new Map<NodeId, number>()
  /** Start of each node's last repair. */
  readonly #servedMs = new LruMap<NodeId, number>(SERVED_MAX)

  constructor(init: SyncLockInit) {
    this.#init = init
  }

  /** Runs an own repair after the previous ones. Rejects with `Busy` if a peer is next. */
  acquire<T>(peer: NodeId, repair: () => Promise<T>): Promise<T> {
    this.#ownWaiting++
    const done = this.#own.then(async () => {
      this.#ownWaiting--
      const { self, isReady } = this.#init
      if (isReady() && !this.#mayBegin(self)) throw new Busy()
      const holder = this.#begin(self, { peer, isOwn: true })
      try {
        return await repair()
      } finally {
        if (this.#holder === holder) this.#holder = undefined
      }
    })
    this.#own = done.then(
      () => undefined,
      // The caller handles the failure; the next repair must run all the same.
      () => undefined,
    )
    return done
  }

  /** Returns true if the own repair must stop: its peer started one at the same time, or others have waited long enough. */
  isExpired(): boolean {
    const holder = this.#holder
    if (holder?.isOwn !== true) return true
    const { clock, self, isReady } = this.#init
    // The turns of a node that catches up grow, or a slow one would never complete a repair (S4c).
    const holdMs = isReady() ? HOLD_MS : Math.max(HOLD_MS, holder.sinceMs - this.#firstMs)
    if (clock.monotonicMs() - holder.sinceMs < holdMs) return false
    return this.#ownWaiting > 0 || (isReady() && !this.#isNext(self))
  }

  /** Grants or renews the lock for a peer. Returns false if it must wait. */
  admit(peer: NodeId): boolean {
    const nowMs = this.#init.clock.monotonicMs()
    const mayBegin = this.#mayBegin(peer)
    const holder = this.#holder
    if (holder?.peer === peer && !holder.isOwn) {
      holder.heardMs = nowMs
      return true
    }
    // Two nodes that started with each other at the same time: the lesser id continues.
    if (mayBegin || (holder?.peer === peer && peer < this.#init.self)) {
      this.#begin(peer, { peer, isOwn: false })
      return true
    }
    return false
  }

  /** Ends the repair of a peer. Returns false if it held no lock. */
  release(peer: NodeId): boolean {
    if (this.#holder?.peer !== peer || this.#holder.isOwn) return false
    this.#holder = undefined
    return true
  }

  #begin(node: NodeId, { peer, isOwn }: Pick<Holder, 'peer' | 'isOwn'>): Holder {
    const nowMs = this.#init.clock.monotonicMs()
    this.#firstMs = Math.min(this.#firstMs, nowMs)
    this.#waiting.delete(node)
    this.#servedMs.set(node, nowMs)
    this.#holder = { peer, isOwn, sinceMs: nowMs, heardMs: nowMs }
    return this.#holder
  }

  /** Returns true if `node` may start a repair, and otherwise notes that it waits. */
  #mayBegin(node: NodeId): boolean {
    const nowMs = this.#init.clock.monotonicMs()
    const holder = this.#holder
    if (holder?.peer !== node) this.#waiting.set(node, nowMs)
    if (holder !== undefined && !holder.isOwn) {
      const isLong = nowMs - holder.sinceMs >= HOLD_MS
      if (nowMs - holder.heardMs >= SILENT_MS || (isLong && !this.#isNext(holder.peer))) this.#holder = undefined
    }
    return this.#holder === undefined && this.#isNext(node)
  }

  /** Returns true if no waiting node had its last repair longer ago than `node`. */
  #isNext(node: NodeId): boolean {
    const nowMs = this.#init.clock.monotonicMs()
    const lastMs = this.#servedMs.get(node) ?? Number.NEGATIVE_INFINITY
    for (const [other, askedMs] of this.#waiting) {
      if (nowMs - askedMs >= WAITING_MS) this.#waiting.delete(other)
      else if (other !== node && (this.#servedMs.get(other) ?? Number.NEGATIVE_INFINITY) < lastMs) return false
    }
    return true
  }
}
