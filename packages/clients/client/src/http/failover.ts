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
import { baseUrl, Roster } from '../roster.ts'
import { type Answer, exchange, type Fetch, type Request } from './exchange.ts'
import { type NodeAttempt, NodeLoop } from './node-loop.ts'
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
  /** Calls share it, so that they too begin at the registry that answered last. */
  readonly loop: NodeLoop<string>
  readonly #init: FailoverInit

  constructor(init: FailoverInit) {
    this.#init = init
    this.loop = new NodeLoop(new Roster(init.registries).urls)
  }

  /** Registry that the next request tries first. */
  get current(): string {
    return this.loop.inOrder[0] ?? ''
  }

  get registries(): readonly string[] {
    return this.loop.nodes
  }

  /** Selects the registry that the next request tries first. */
  prefer(registry: string): void {
    this.loop.prefer(baseUrl(registry))
  }

  /** Sends a request. Rejects only if the signal aborts or on internal errors. */
  async request(request: Request): Promise<Outcome> {
    const { clock, attemptTimeoutMs, deadlineMs } = this.#init
    const { waitMs = 0 } = request
    const endMs = clock.monotonicMs() + deadlineMs + waitMs
    const leftMs = (): number => endMs - clock.monotonicMs()
    const first = this.current
    const result = await this.loop.send({
      isRepeatable: true,
      hasTime: () => leftMs() > 0,
      attempt: (registry) => this.#attempt(registry, request, Math.min(leftMs(), attemptTimeoutMs + waitMs)),
    })
    const inDoubt = result.failures.some(({ code }) => mayHaveRun(code))
    if (result.outcome === 'answered') return { ok: true, answer: result.value, inDoubt }
    const error = result.outcome === 'stopped' ? result.failure : summary(result.failures)
    // Only registries send a request id in the body. Another server must not receive the next request.
    if (result.outcome === 'stopped' && error.requestId === undefined) this.loop.prefer(first)
    if (request.method === 'GET' || !result.mayHaveRun) return { ok: false, error, inDoubt }
    const marked = new RollcallError(error.code, error.message, { ...error, cause: error.cause, mayHaveWritten: true })
    return { ok: false, error: marked, inDoubt }
  }

  async #attempt(registry: string, request: Request, timeoutMs: number): Promise<NodeAttempt<Answer, RollcallError>> {
    const exchanged = await exchange(this.#init, registry, request, timeoutMs)
    if ('answer' in exchanged) {
      this.#init.onAnswer?.(exchanged.answer)
      return { outcome: 'answered', value: exchanged.answer }
    }
    const { error, isSent } = exchanged
    return {
      outcome: 'failed',
      failure: error,
      // A node whose disk fails holds a revocation in memory, and says so with `may_apply`.
      mayHaveRun: isSent && (mayHaveRun(error.code) || error.details?.may_apply === true),
      isOfNode: error.retryable || (request.isNewRoute === true && error.http === 404),
    }
  }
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
