/**
 * Decides from real calls whether an instance works (H9). The danger is a caller whose input breaks every replica in turn, so
 * one caller must not be able to move the others.
 */
import type { Verdict } from '@rollcall/protocol'
import { STREAK_MAX, TRIAL_WAIT_MS, trialWaitMs } from '@rollcall/utils'
import type { Clock } from './clock.ts'

/**
 * What a call that has gone wrong says about its instance.
 *
 * - `proof`: no input can cause it, so one is enough.
 * - `failure`: the server is at fault, unless the input of a caller has tripped it.
 * - `error`: the tool's own. A replica without its database fails in this way, but so does a caller's mistake.
 */
export interface CallFault {
  readonly is: 'proof' | 'failure' | 'error'
  /** Everyone who may read the registry gets it, so it quotes nothing of the call. */
  readonly cause: string
}

export type CallFinding = CallFault | 'success'

export const NO_CONNECTION: CallFault = { is: 'proof', cause: 'its server takes no connection' }
export const BROKEN_ANSWER: CallFault = { is: 'failure', cause: 'its server breaks off its answers to calls' }

export const faultOfStatus = (status: number): CallFault => ({
  is: status >= 500 ? 'failure' : 'error',
  cause: `its server answers calls with HTTP ${status}`,
})

const ERRORS_MAX = 10
const PARTIES_MIN = 3
const RECENT_MS = 600_000
/** If no trial comes in this time, nobody calls. */
const READMIT_MS = 300_000

/** Calls that have gone wrong since the last success. */
class Streak {
  count = 0
  /** Holds no more than it takes to decide. */
  readonly parties = new Set<string>()

  add(party: string): void {
    this.count++
    if (!this.isOfMany) this.parties.add(party)
  }

  get isOfMany(): boolean {
    return this.parties.size >= PARTIES_MIN
  }
}

interface Failing {
  readonly fault: CallFault
  readonly verdict: Verdict & { readonly since_ms: number }
  readonly failedTrials: number
  /** Monotonic. */
  readonly trialMs: number
}

const READMITTED: Verdict = { state: 'readmitted' }

export class CallHealth {
  readonly #clock: Clock
  readonly #listeners = new Set<() => void>()
  /** The parties that called last, and when. The latest comes last. */
  readonly #recent = new Map<string, number>()
  #streaks: { readonly failures: Streak; readonly all: Streak } | undefined
  #state: Failing | 'readmitted' | undefined
  #trialEndMs = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** For the record. Undefined while calls work. */
  get verdict(): Verdict | undefined {
    return this.#state === 'readmitted' ? READMITTED : this.#state?.verdict
  }

  /** Present while it is failing. */
  get fault(): CallFault | undefined {
    return this.#failing?.fault
  }

  get #failing(): Failing | undefined {
    return this.#state === 'readmitted' ? undefined : this.#state
  }

  /** Calls `listener` when the verdict has changed. */
  subscribe(listener: () => void): void {
    this.#listeners.add(listener)
  }

  /** @param party who counts as one caller. Without one, as for an anonymous caller, only a success counts. */
  add(party: string | undefined, finding: CallFinding): void {
    const nowMs = this.#clock.monotonicMs()
    if (party !== undefined) this.#note(party, nowMs)
    if (finding === 'success') return this.reset()
    if (party === undefined) return
    const failing = this.#failing
    if (failing !== undefined) {
      if (nowMs >= failing.trialMs) this.#fail(finding, failing.failedTrials + 1, failing.verdict.since_ms)
      return
    }
    this.#streaks ??= { failures: new Streak(), all: new Streak() }
    const { failures, all } = this.#streaks
    all.add(party)
    if (finding.is === 'failure') failures.add(party)
    const isOfAll = [...this.#recent].every(([one, atMs]) => failures.parties.has(one) || nowMs - atMs > RECENT_MS)
    const hasFailed = failures.count >= STREAK_MAX && (failures.isOfMany || isOfAll)
    if (finding.is === 'proof' || hasFailed || (all.count >= ERRORS_MAX && all.isOfMany))
      this.#fail(finding, 0, Math.round(this.#clock.wallMs()))
  }

  /** Returns true if the wait is over and no other trial runs. @param isCall its outcome will decide, unlike that of a greeting. */
  takesTrial(isCall: boolean): boolean {
    const nowMs = this.#clock.monotonicMs()
    if (nowMs < Math.max(this.#failing?.trialMs ?? 0, this.#trialEndMs)) return false
    if (isCall) this.#trialEndMs = nowMs + TRIAL_WAIT_MS.min
    return true
  }

  /** @param isOfServer the check has asked the server that takes the calls, and not another address. */
  onPassedCheck(isOfServer: boolean): void {
    const failing = this.#failing
    if (failing === undefined) return
    // A server that takes connections again has restarted.
    if (isOfServer && failing.fault === NO_CONNECTION) this.reset()
    else if (this.#clock.monotonicMs() >= failing.trialMs + READMIT_MS) this.#set('readmitted')
  }

  /** For a success, and for a restart of the server. */
  reset(): void {
    this.#streaks = undefined
    if (this.#state !== undefined) this.#set(undefined)
  }

  #note(party: string, nowMs: number): void {
    const recent = this.#recent
    recent.delete(party)
    recent.set(party, nowMs)
    if (recent.size > PARTIES_MIN) recent.delete(recent.keys().next().value ?? '')
  }

  #fail(fault: CallFault, failedTrials: number, sinceMs: number): void {
    const waitMs = trialWaitMs(failedTrials)
    const trialMs = Math.round(this.#clock.wallMs() + waitMs)
    const verdict = { state: 'failing', cause: fault.cause, since_ms: sinceMs, trial_ms: trialMs } as const
    this.#set({ fault, verdict, failedTrials, trialMs: this.#clock.monotonicMs() + waitMs })
  }

  #set(state: Failing | 'readmitted' | undefined): void {
    this.#state = state
    this.#streaks = undefined
    this.#trialEndMs = 0
    for (const listener of this.#listeners) listener()
  }
}
