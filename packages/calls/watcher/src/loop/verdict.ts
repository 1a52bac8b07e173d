/** Turns the results of probes into up or down. */
import { type CheckResult, isAlive } from '../probes/types.ts'

const FAILURES_MAX = 3
/** Checks that wait for their timeout would otherwise take a minute to count to three. */
const SILENCE_MS_MAX = 20_000

export class Verdict {
  /** Undefined before the first result. */
  isUp: boolean | undefined
  /** Results that have failed in a row. */
  failures = 0
  #silentMs = 0

  /** Lets the first result of a new program count. */
  restart(): void {
    this.isUp = undefined
    this.failures = 0
  }

  /**
   * One success means up. A service that is up goes down after three failures, or after 20 s without an answer.
   * @param silentMs how long a check has waited. @param isCertain the source knows that the service is down.
   */
  add(result: CheckResult, { silentMs = 0, isCertain = false } = {}): void {
    const hasFailed = !isAlive(result)
    this.failures = hasFailed ? this.failures + 1 : 0
    this.#silentMs = hasFailed ? this.#silentMs + silentMs : 0
    const isInDoubt = !isCertain && this.failures < FAILURES_MAX && this.#silentMs < SILENCE_MS_MAX
    this.isUp = !hasFailed || (this.isUp === true && isInDoubt)
  }
}
