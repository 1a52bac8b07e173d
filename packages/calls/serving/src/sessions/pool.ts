/** The sessions of the callers of one instance: how many there may be, and whose makes room. */
import type { Clock } from '@rollcall/client'
import { type NotRun, notRun } from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'
import type { OpenLink } from './called-server.ts'
import { Session } from './session.ts'
import type { SessionBasis, SessionEnd, SessionEvent, SessionState } from './state.ts'

/** A session that was used more recently makes room only if no other instance could take the new caller. */
const RECENT_MS = 60_000
/** A client whose stream has broken opens it again within this time. */
const RECONNECT_MS = 5_000
export const LIMITS = { sessions: 1_000, processes: 32 }
/** Of those limits: the most that one caller gets, and the share above which its sessions are the first to make room. */
export const SHARE = { most: 3 / 4, fair: 1 / 4 }
const ENDS_MAX = 10_000

export class SessionPool {
  readonly #clock: Clock
  /** A draining session stays until another takes its key, because its running calls may need answers of their client. */
  readonly #byKey = new Map<string, Session>()
  readonly #unreleased = new Set<Session>()
  readonly #ends = new LruMap<string, SessionEnd>(ENDS_MAX)

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get #live(): Session[] {
    return [...this.#unreleased].filter(({ state }) => state.phase !== 'ended')
  }

  get callers(): readonly string[] {
    return this.#live.map(({ state }) => state.caller)
  }

  /** First ends the sessions of this caller that were made of something else. */
  find(key: string, { caller, callerValues, credential }: SessionBasis): Session | undefined {
    const found = this.#byKey.get(key)
    if (found?.isOpen && found.state.callerValues === callerValues && found.state.credential === credential)
      return found
    this.tell({ kind: 'credential_seen', credential }, caller)
    this.tell({ kind: 'caller_seen', callerValues }, caller)
    return this.#byKey.get(key)
  }

  /** Passes an event to the sessions of one caller, or of all. Returns those sessions. */
  tell(event: SessionEvent, caller?: string): readonly Session[] {
    const sessions = [...this.#unreleased].filter(({ state }) => state.caller === (caller ?? state.caller))
    for (const session of sessions) session.on(event)
    return sessions
  }

  /** Returns how the last session with this key has ended, once. */
  takeEnd(key: string): SessionEnd | undefined {
    const end = this.#ends.get(key)
    this.#ends.delete(key)
    return end
  }

  /** True if another session holds what this one may need. */
  hasOthers(session: Session): boolean {
    return this.#live.some((other) => other !== session && other.link !== undefined)
  }

  /**
   * Ends the only session, if it is this caller's and its editor seems to have gone, as in a restart: it has stopped listening, or
   * has never listened and has not called lately. Returns false otherwise. Two processes prove that the server holds no lock.
   */
  endAbandoned(caller: string): boolean {
    const [only, other] = this.#live.filter(({ link }) => link !== undefined)
    if (only?.state.caller !== caller || other !== undefined) return false
    const { calls, streams, usedMs, hasListened } = only.state
    if (calls + streams > 0 || this.#clock.monotonicMs() - usedMs <= (hasListened ? RECONNECT_MS : RECENT_MS))
      return false
    void only.close('was ended for a newer session of this caller')
    return true
  }

  /** @param hasOthers another instance could take the caller. */
  add(key: string, basis: SessionBasis, hasOthers: boolean, open: OpenLink): Session | NotRun {
    const full = this.#makeRoom(basis, hasOthers)
    if (full !== undefined) return full
    const session: Session = new Session(basis, open, this.#clock, (before) => {
      const { phase, end } = session.state
      if (before.phase === 'open' && end && end.refuses !== 'nobody') this.#ends.set(key, end)
      if (phase === 'ended' && this.#byKey.get(key) === session) this.#byKey.delete(key)
    })
    this.#byKey.set(key, session)
    this.#unreleased.add(session)
    void session.released.then(() => this.#unreleased.delete(session))
    return session
  }

  /** Returns a failure if there is no room, and no session can make it. */
  #makeRoom({ caller, process }: SessionBasis, hasOthers: boolean): NotRun | undefined {
    const kind = process === 'own' ? 'processes' : 'sessions'
    const [max, live] = [LIMITS[kind], this.#live]
    const counts = new Map<string, number>()
    for (const { state } of live) counts.set(state.caller, (counts.get(state.caller) ?? 0) + 1)
    const hasMost = (counts.get(caller) ?? 0) >= max * SHARE.most
    if (!hasMost && live.length < max) return undefined
    const shareOf = (state: SessionState): number => Math.max(counts.get(state.caller) ?? 0, max * SHARE.fair)
    const sinceMs = hasOthers ? this.#clock.monotonicMs() - RECENT_MS : Number.POSITIVE_INFINITY
    const [idlest] = live
      .filter(({ state }) => state.calls === 0 && state.usedMs <= sinceMs && (!hasMost || state.caller === caller))
      .sort(({ state: a }, { state: b }) => shareOf(b) - shareOf(a) || a.streams - b.streams || a.usedMs - b.usedMs)
    if (idlest !== undefined) return void idlest.close('was ended while idle, to make room for another')
    const whose = hasMost ? `this caller has ${max * SHARE.most}` : `the instance has ${max}`
    return notRun('rate_limited', `${whose} ${kind} that are all in use; the call was not sent`)
  }
}

export const allReleased = (sessions: readonly Session[]): Promise<unknown> =>
  Promise.all(sessions.map(({ released }) => released))
