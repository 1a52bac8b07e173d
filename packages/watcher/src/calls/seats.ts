/** The sessions of the callers of one instance: how many there may be, whose makes room, and when they end. */
import { setMaxListeners } from 'node:events'
import { type Clock, reasonOf } from '@rollcall/client'
import { type Failure, fail } from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'
import type { Link } from './called-server.ts'

export const IDLE_MS = 600_000
/** A session that was used more recently makes room only if no other instance could take the new caller. */
const RECENT_MS = 60_000
/** A client whose stream has broken opens it again within this time. */
const RECONNECT_MS = 5_000
const LIMITS = { sessions: 1_000, processes: 32 }
/** Of those limits: the most that one caller gets, and the share above which its sessions are the first to make room. */
const SHARE = { most: 3 / 4, fair: 1 / 4 }
const ENDS_MAX = 10_000

/** One session of one caller. */
export interface Seat {
  readonly caller: string
  /** Tells the sessions of a caller apart. */
  readonly name: string
  /** Rejects if the server cannot be used. */
  readonly link: Promise<Link>
  /** Aborts when the session ends. */
  readonly signal: AbortSignal
  /** Fingerprints of the definitions that this caller has been told, by tool. */
  readonly shown: Map<string, string>
  /** Open requests that the client can cancel, by their ids. */
  readonly requests: Map<string, AbortController>
  /** Present once `link` has resolved. */
  opened?: Link
  /** Nothing has run in it yet, so nothing is lost with it. */
  isNew: boolean
}

interface Usage {
  readonly ending: AbortController
  calls: number
  /** A client that listens is still there, even if it asks nothing. */
  streams: number
  hasListened?: boolean
  usedMs: number
  cancelIdle?: () => void
}

/** How a process has ended while its caller was away. */
export interface End {
  readonly cause: string
  readonly hasDied: boolean
}

/** Names the session that a request needs. */
export interface Wish {
  readonly caller: string
  readonly name: string
  readonly hasOthers?: boolean | undefined
  /** The client has named the session by its id, so no other instance can serve it. */
  readonly isPinned?: boolean
}

const keyOf = ({ caller, name }: Wish): string => `${caller}\n${name}`

export class Seats {
  readonly #clock: Clock
  readonly #kind: keyof typeof LIMITS
  readonly #byKey = new Map<string, Seat>()
  readonly #usage = new Map<Seat, Usage>()
  readonly #ends = new LruMap<string, End>(ENDS_MAX)
  readonly #releases = new Set<Promise<unknown>>()
  #isClosed = false

  constructor(clock: Clock, kind: keyof typeof LIMITS) {
    this.#clock = clock
    this.#kind = kind
  }

  find(wish: Wish): Seat | undefined {
    return this.#byKey.get(keyOf(wish))
  }

  /** Returns how the last session of this name has ended, once. */
  takeEnd(wish: Wish): End | undefined {
    const end = this.#ends.get(keyOf(wish))
    this.#ends.delete(keyOf(wish))
    return end
  }

  /** True if another session holds what this one may need. */
  hasOthers(seat: Seat): boolean {
    return [...this.#usage.keys()].some((other) => other !== seat && other.opened !== undefined)
  }

  /**
   * Ends the only session, if it is this caller's and its editor seems to have gone, as in a restart: it has stopped listening, or
   * has never listened and has not called lately. Returns false otherwise. Two processes prove that the server holds no lock.
   */
  endAbandoned(caller: string): boolean {
    const [only, other] = [...this.#usage].filter(([{ opened }]) => opened !== undefined)
    if (only === undefined || other !== undefined) return false
    const [seat, { calls, streams, usedMs, hasListened }] = only
    const isQuiet = this.#clock.monotonicMs() - usedMs > (hasListened ? RECONNECT_MS : RECENT_MS)
    if (seat.caller !== caller || calls + streams > 0 || !isQuiet) return false
    void this.end(seat, 'was ended for a newer session of this caller')
    return true
  }

  /** For a session over HTTP that no longer works. The caller's next call gets a new one, and this one ends after its running calls. */
  replace(seat: Seat): void {
    if (this.find(seat) === seat) this.#byKey.delete(keyOf(seat))
    seat.opened?.forget?.()
  }

  add(wish: Wish, open: (signal: AbortSignal) => Promise<Link>): Seat | Failure {
    if (this.#isClosed) return fail('agent_offline', 'the instance is stopping')
    const full = this.#makeRoom(wish)
    if (full !== undefined) return full
    const ending = new AbortController()
    const { signal } = ending
    setMaxListeners(0, signal)
    const { caller, name } = wish
    const seat: Seat = { caller, name, link: open(signal), signal, shown: new Map(), requests: new Map(), isNew: true }
    this.#byKey.set(keyOf(seat), seat)
    this.#usage.set(seat, { ending, calls: 0, streams: 0, usedMs: this.#clock.monotonicMs() })
    seat.link.then(
      (link) => {
        seat.opened = link
        const { ended } = link.channel
        const onEnd = (): void => void this.end(seat, reasonOf(ended.reason), true)
        if (ended.aborted) onEnd()
        else ended.addEventListener('abort', onEnd, { signal })
      },
      () => void this.end(seat, 'did not start'),
    )
    return seat
  }

  /** Keeps a session from ending as idle while the work runs. */
  async use<T>(seat: Seat, kind: 'calls' | 'streams', work: () => Promise<T>): Promise<T> {
    const usage = this.#usage.get(seat)
    if (usage === undefined) return work()
    usage.cancelIdle?.()
    usage[kind]++
    usage.hasListened ||= kind === 'streams'
    try {
      return await work()
    } finally {
      usage[kind]--
      usage.usedMs = this.#clock.monotonicMs()
      if (usage.calls === 0 && this.find(seat) !== seat) void this.end(seat, 'was replaced')
      if (usage.calls + usage.streams === 0 && !seat.signal.aborted)
        usage.cancelIdle = this.#clock.schedule(IDLE_MS, () => {
          void this.end(seat, `was ended after ${IDLE_MS / 60_000} minutes without a call`)
        })
    }
  }

  /** Resolves when nothing of it is left at the server. */
  async end(seat: Seat, cause: string, hasDied = false): Promise<void> {
    const usage = this.#usage.get(seat)
    if (usage === undefined) return
    this.#usage.delete(seat)
    const isCurrent = this.find(seat) === seat && this.#byKey.delete(keyOf(seat))
    if (isCurrent && !seat.isNew) this.#ends.set(keyOf(seat), { cause, hasDied })
    usage.cancelIdle?.()
    usage.ending.abort(new Error(cause))
    // The next process waits for the end of this one, which must therefore begin at once.
    const released = Promise.allSettled([seat.opened?.release() ?? seat.link.then((link) => link.release())])
    this.#releases.add(released)
    await released
    this.#releases.delete(released)
  }

  /**
   * Ends the sessions of one caller, or without one those of all.
   * @param isKnown the caller has asked for this or will be told, so that its next call need not be refused to say so.
   */
  async endAllOf(caller: string | undefined, cause: string, isKnown: boolean): Promise<void> {
    const seats = [...this.#usage.keys()].filter((seat) => seat.caller === (caller ?? seat.caller))
    for (const seat of seats) seat.isNew ||= isKnown
    await Promise.all(seats.map((seat) => this.end(seat, cause)))
  }

  async close(): Promise<void> {
    this.#isClosed = true
    for (const seat of [...this.#usage.keys()]) void this.end(seat, 'has stopped')
    await Promise.all(this.#releases)
  }

  /** Returns a failure if there is no room, and no session can make it. */
  #makeRoom({ caller, hasOthers }: Wish): Failure | undefined {
    const max = LIMITS[this.#kind]
    if (this.#usage.size < max * SHARE.most) return undefined
    const counts = new Map<string, number>()
    for (const seat of this.#usage.keys()) counts.set(seat.caller, (counts.get(seat.caller) ?? 0) + 1)
    const hasMost = (counts.get(caller) ?? 0) >= max * SHARE.most
    if (!hasMost && this.#usage.size < max) return undefined
    const shareOf = (seat: Seat): number => Math.max(counts.get(seat.caller) ?? 0, max * SHARE.fair)
    const sinceMs = hasOthers ? this.#clock.monotonicMs() - RECENT_MS : Number.POSITIVE_INFINITY
    const [idlest] = [...this.#usage]
      .filter(([seat, { calls, usedMs }]) => calls === 0 && usedMs <= sinceMs && (!hasMost || seat.caller === caller))
      .sort(([a, ofA], [b, ofB]) => shareOf(b) - shareOf(a) || ofA.streams - ofB.streams || ofA.usedMs - ofB.usedMs)
    if (idlest !== undefined) return void this.end(idlest[0], 'was ended while idle, to make room for another')
    const whose = hasMost ? `this caller has ${max * SHARE.most}` : `the instance has ${max}`
    return fail('rate_limited', `${whose} ${this.#kind} that are all in use; the call was not sent`)
  }
}
