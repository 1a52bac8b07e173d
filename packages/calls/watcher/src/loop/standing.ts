/** Tells a start, a planned stop and a failure of one target apart. */
import { CAUSE_CHARS_MAX, cutText, type Verdict } from '@rollcall/protocol'
import type { Target } from '../target.ts'

export class Standing {
  /** Its program has not been up yet. One that replaces a failed program stays failed until it is up. */
  #isStarting = true
  #hasFailed = false
  #startedMs: number | undefined
  /** The registry had it as stopped, or not at all, when this watcher started. */
  #wasStopped: boolean | undefined

  constructor(target: Target) {
    this.#startedMs = target.startedMs
  }

  /** Returns true if the target is another program from now on. */
  change(before: Target, target: Target, nowMs: number): boolean {
    const hasMoved = target.startedMs === undefined && target.address !== before.address
    if (target.startedMs === before.startedMs && !hasMoved) return false
    this.#startedMs = target.startedMs ?? nowMs
    this.#isStarting = !this.#hasFailed
    return true
  }

  onResult(target: Target, isUp: boolean): void {
    this.#isStarting &&= !isUp
    this.#hasFailed = !isUp && !this.isStopped(target) && !this.#starts(target)
  }

  onFirstWrite(wasStopped: boolean): void {
    this.#wasStopped ??= wasStopped
  }

  isStopped({ end }: Target): boolean {
    return end === 'stopped' || (end === 'unseen' && this.#isStarting && this.#wasStopped === true)
  }

  /** Returns the field `verdict` of its record; undefined before the first result. */
  verdictOf(target: Target, isUp: boolean | undefined, cause: string | undefined): Verdict | null | undefined {
    if (isUp !== false) return target.check === 'none' ? { state: 'not_checked' } : isUp && null
    if (this.isStopped(target)) return null
    const why = cause === undefined ? {} : { cause: cutText(cause, CAUSE_CHARS_MAX) }
    if (!this.#starts(target)) return { state: 'failed', ...why }
    return {
      state: 'starting',
      ...why,
      ...(this.#startedMs !== undefined && { started_ms: Math.round(this.#startedMs) }),
      ...(target.startPeriodMs !== undefined && { start_seconds: target.startPeriodMs / 1_000 }),
    }
  }

  #starts({ end }: Target): boolean {
    return this.#isStarting && end === undefined
  }
}
