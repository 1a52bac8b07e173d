/**
 * Sends the requests of calls and tasks, whose answers are lines of JSON. Unlike `Failover`, it tries another node only if the first
 * one provably has not run the request.
 */
import { CALL_LIMITS, callFailureIn, type JsonObject, Lines, parseCallJson } from '@rollcall/protocol'
import type { Clock } from '../clock.ts'
import { errorOfAnswer, RollcallError } from '../errors.ts'
import { chunksOf, type Fetch, reasonOf } from '../http/exchange.ts'
import { type Failover, summary } from '../http/failover.ts'
import type { NodeAttempt } from '../http/node-loop.ts'
import { isUnsent } from '../http/unsent.ts'
import { Watchdog } from '../http/watchdog.ts'

export interface CallRequest {
  readonly path: string
  /** JSON text. Without it, the request only reads. */
  readonly body?: string
  /** The node answers at once, and then keeps the connection alive. */
  readonly isStream: boolean
  readonly signal: AbortSignal | undefined
}

export interface Line {
  /** As it was written, because `value` has large numbers rounded. */
  readonly text: string
  readonly value: JsonObject
}

interface TransportInit {
  readonly failover: Failover
  /** Adds the token. */
  readonly fetch: Fetch
  readonly clock: Clock
}

/** A node that has answered so lately gets a call without being asked first. */
const FRESH_MS = 1_000
const STREAM_SILENCE_MS = 3 * CALL_LIMITS.keepAliveMs
/** A node waits for a tunnel, for guards, and then up to 45 s for an agent. */
const STEP_SILENCE_MS = 90_000
/** The answer to a step has a result, and its chunks. */
const LINE_CHARS_MAX = 4 * CALL_LIMITS.resultBytesMax
/** These are about one node, and not about the call. */
const OF_NODE: ReadonlySet<string> = new Set(['unreachable', 'node_not_ready', 'overloaded', 'storage_unavailable'])

export const withRan = (error: RollcallError, ran: 'no' | 'maybe', details = error.details): RollcallError =>
  new RollcallError(error.code, error.message, { ...error, cause: error.cause, details, ran })

export const brokenCall = (registry: string, reason: string): RollcallError =>
  new RollcallError('call_interrupted', `the connection to ${registry} broke: ${reason}. The call may have run`, {
    registry,
    ran: 'maybe',
  })

export class CallTransport {
  readonly #init: TransportInit
  #heardMs = Number.NEGATIVE_INFINITY

  constructor(init: TransportInit) {
    this.#init = init
  }

  /** Returns the first line for which `isLast` returns true. @throws RollcallError with `ran`, or the reason of the signal. */
  async send(request: CallRequest, isLast: (line: Line) => boolean = () => true): Promise<Line> {
    await this.#findLiveNode(request.signal)
    const result = await this.#init.failover.loop.send({
      isRepeatable: false,
      attempt: (registry) => this.#attempt(registry, request, isLast),
    })
    if (result.outcome === 'answered') return result.value
    throw result.outcome === 'stopped' ? result.failure : withRan(summary(result.failures), 'no')
  }

  async #attempt(
    registry: string,
    request: CallRequest,
    isLast: (line: Line) => boolean,
  ): Promise<NodeAttempt<Line, RollcallError>> {
    let hasAnswered = false
    try {
      let last: Line | undefined
      // Reading to the end keeps the connection for the next call.
      for await (const line of this.lines(registry, request)) {
        hasAnswered = true
        if (isLast(line)) last = line
      }
      if (last !== undefined) return { outcome: 'answered', value: last }
      throw brokenCall(registry, 'the answer has no result')
    } catch (error) {
      if (!(error instanceof RollcallError)) throw error
      const mayHaveRun = hasAnswered || error.ran !== 'no'
      return { outcome: 'failed', failure: error, mayHaveRun, isOfNode: OF_NODE.has(error.code) }
    }
  }

  /** Returns the node at which to open a stream. */
  async node(signal: AbortSignal | undefined): Promise<string> {
    await this.#findLiveNode(signal)
    return this.#init.failover.current
  }

  /** Puts a node first that has just answered. A call that goes to one which hangs could not be repeated. */
  async #findLiveNode(signal: AbortSignal | undefined): Promise<void> {
    const { failover, clock } = this.#init
    if (failover.registries.length > 1 && clock.monotonicMs() - this.#heardMs > FRESH_MS) {
      const asked = await failover.request({ method: 'GET', path: '/ready', signal })
      // A node that is not ready for everything may still pass calls.
      if (!asked.ok && asked.error.http === undefined) throw withRan(asked.error, 'no')
    }
  }

  /** Lets the next request begin at the node after this one. */
  leave(registry: string): void {
    this.#init.failover.loop.leave(registry)
    this.#heardMs = Number.NEGATIVE_INFINITY
  }

  /** Yields the lines of one answer of one node. @throws RollcallError with `ran`, or the reason of the signal. */
  async *lines(registry: string, { path, body, isStream, signal }: CallRequest): AsyncGenerator<Line> {
    const { failover, fetch, clock } = this.#init
    const silenceMs = isStream ? STREAM_SILENCE_MS : STEP_SILENCE_MS
    const watchdog = new Watchdog(clock, silenceMs, signal)
    try {
      const posted = body !== undefined && { method: 'POST', headers: { 'content-type': 'application/json' }, body }
      const response = await fetch(registry + path, { ...posted, redirect: 'error', signal: watchdog.signal })
      if (!response.ok || response.body === null) throw refusalIn(response, await response.text(), registry)
      failover.loop.prefer(registry)
      const [decoder, lines] = [new TextDecoder(), new Lines(LINE_CHARS_MAX)]
      for await (const chunk of chunksOf(response.body)) {
        watchdog.restart(silenceMs)
        this.#heardMs = clock.monotonicMs()
        const complete = lines.push(decoder.decode(chunk, { stream: true }))
        if (complete === undefined) throw new Error('a line is too long')
        for (const text of complete) if (text !== '') yield lineOf(text, response, registry)
      }
    } catch (error) {
      signal?.throwIfAborted()
      const failure = errorOf(error, registry, watchdog.signal)
      if (OF_NODE.has(failure.code) || failure.code === 'call_interrupted') this.#heardMs = Number.NEGATIVE_INFINITY
      throw failure
    } finally {
      watchdog.stop()
    }
  }
}

const errorOf = (error: unknown, registry: string, attempt: AbortSignal): RollcallError => {
  // Without `ran`, the token could not be read.
  if (error instanceof RollcallError) return error.ran === undefined ? withRan(error, 'no') : error
  const reason = attempt.aborted ? 'the node has stopped answering' : reasonOf(error)
  if (!isUnsent(attempt)) return brokenCall(registry, reason)
  return new RollcallError('unreachable', `${registry}: ${reason}`, { registry, cause: error, ran: 'no' })
}

const refusalIn = ({ status, headers }: Response, body: string, registry: string): RollcallError => {
  const error = errorOfAnswer({ status, body, registry, retryAfter: headers.get('retry-after') })
  const told = error.requestId === undefined ? undefined : parseCallJson(body)?.ran
  // A proxy may have passed the request on before it failed.
  if (told === undefined && error.requestId === undefined && status >= 500) return brokenCall(registry, error.message)
  return withRan(error, told === 'maybe' ? told : 'no')
}

const lineOf = (text: string, { headers }: Response, registry: string): Line => {
  const value = parseCallJson(text)
  if (value === undefined) throw new Error('the answer is not that of a node')
  const failure = callFailureIn(value)
  if (failure === undefined) return { text, value }
  const [{ code, message, details, ran }, requestId] = [failure, headers.get('x-request-id') ?? undefined]
  const seconds = details?.retry_after_seconds
  throw new RollcallError(code, message, {
    registry,
    requestId,
    details: details as JsonObject | undefined,
    ran,
    // The headers of a stream are sent before its error is known.
    retryAfterMs: typeof seconds === 'number' ? seconds * 1_000 : undefined,
  })
}
