/**
 * Sends a request to a list of registries, starting with the one that answered last. Retryable failures, such as a lost
 * connection, move on to the next registry. Other errors are final.
 *
 * Each registry is tried at most once, within one deadline. Callers decide about further retries: a terminal command
 * and a background service need different policies.
 *
 * Retrying a write after a lost answer is safe: native operations have `issued_at` and a nonce. A node that already
 * knows the operation answers `stale_write`, `already_registered` or `entity_deregistered` and changes nothing.
 * `inDoubt` tells the caller that such an error may refer to its own request.
 */
import type { Clock } from '../clock.ts'
import { mayHaveRun, RollcallError } from '../errors.ts'
import { Roster } from '../roster.ts'
import { type Answer, exchange, type Fetch, type Request } from './exchange.ts'
import type { Token } from './with-token.ts'

/** Default timeout of a call across all registries. */
export const DEADLINE_MS = 15_000

export interface FailoverInit {
  readonly registries: readonly string[]
  readonly fetch: Fetch
  readonly token?: Token | undefined
  readonly clock: Clock
  /** Timeout per registry in milliseconds. */
  readonly attemptTimeoutMs: number
  /** Timeout across all registries in milliseconds. */
  readonly deadlineMs: number
  /** Called for each successful answer. */
  readonly onAnswer?: (answer: Answer) => void
}

export type Outcome =
  | { readonly ok: true; readonly answer: Answer; readonly inDoubt: boolean }
  | { readonly ok: false; readonly error: RollcallError; readonly inDoubt: boolean }

export class Failover {
  readonly #init: FailoverInit
  readonly #roster: Roster

  constructor(init: FailoverInit) {
    this.#init = init
    this.#roster = new Roster(init.registries)
  }

  /** Registry that the next request tries first. */
  get current(): string {
    return this.#roster.current
  }

  get registries(): readonly string[] {
    return this.#roster.urls
  }

  /** All registries, beginning with the current one. */
  get inOrder(): readonly string[] {
    return inOrder(this.#roster)
  }

  /** Selects the registry that the next request tries first. */
  prefer(registry: string): void {
    this.#roster.goTo(registry)
  }

  /** Sends a request. Rejects only if the signal aborts or on internal errors. */
  async request(request: Request): Promise<Outcome> {
    const { clock, attemptTimeoutMs, deadlineMs } = this.#init
    const { waitMs = 0 } = request
    const endMs = clock.monotonicMs() + deadlineMs + waitMs
    const failures: RollcallError[] = []
    const inDoubt = (): boolean => failures.some(({ code }) => mayHaveRun(code))
    const failed = (error: RollcallError): Outcome => {
      const mayHaveWritten = request.method !== 'GET' && (failures.length > 0 ? failures : [error]).some(mayHaveArrived)
      const marked =
        mayHaveWritten && new RollcallError(error.code, error.message, { ...error, cause: error.cause, mayHaveWritten })
      return { ok: false, error: marked || error, inDoubt: inDoubt() }
    }
    for (const registry of inOrder(this.#roster)) {
      const leftMs = endMs - clock.monotonicMs()
      if (leftMs <= 0) break
      try {
        const timeoutMs = Math.min(leftMs, attemptTimeoutMs + waitMs)
        const answer = await exchange(this.#init, registry, request, timeoutMs)
        this.#roster.goTo(registry)
        this.#init.onAnswer?.(answer)
        return { ok: true, answer, inDoubt: inDoubt() }
      } catch (error) {
        if (!(error instanceof RollcallError)) throw error
        if (!error.retryable) {
          // Only registries send a request id in the body. Another server must not receive the next request.
          if (error.requestId !== undefined) this.#roster.goTo(registry)
          return failed(error)
        }
        failures.push(error)
      }
    }
    return failed(summary(failures))
  }
}

export const NEVER_CONNECTED: RegExp = /\b(?:ECONNREFUSED|ENOTFOUND|EAI_AGAIN|connect E[A-Z]+|Connect Timeout)\b/

/** A node whose disk fails holds a revocation in memory, and says so with `may_apply`. */
const mayHaveArrived = ({ code, message, details }: RollcallError): boolean =>
  details?.may_apply === true || (mayHaveRun(code) && !NEVER_CONNECTED.test(message))

const inOrder = (roster: Roster): readonly string[] => {
  const at = roster.urls.indexOf(roster.current)
  return [...roster.urls.slice(at), ...roster.urls.slice(0, at)]
}

/**
 * Combines several errors. Prefers the code of a node that answered over connection failures. A node that may still apply the
 * request comes first, because the codes of the others promise that nothing has changed.
 */
export const summary = (failures: readonly RollcallError[]): RollcallError => {
  const [first] = failures
  if (first === undefined) return new RollcallError('timeout', 'the deadline passed before any request was sent')
  if (failures.length === 1) return first
  const answered = failures.filter(({ http }) => http !== undefined)
  const primary =
    answered.find(({ code }) => code === 'timeout') ??
    answered.at(-1) ??
    failures.find(({ retryable }) => retryable) ??
    first
  const message = `all ${failures.length} registries failed: ${failures.map((error) => error.message).join('; ')}`
  const { requestId, http, registry, details, retryAfterMs } = primary
  return new RollcallError(primary.code, message, { requestId, http, registry, details, retryAfterMs, cause: primary })
}
