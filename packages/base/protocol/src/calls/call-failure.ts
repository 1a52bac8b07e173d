/** Failures of calls. Each says whether its call has run, so that no layer has to guess whether it may repeat the call (R10). */
import { isJsonObject, type JsonObject } from '../encoding/canonical-json.ts'
import { ERRORS, type ErrorCode } from '../errors/errors.ts'
import { type Failure, fail } from '../errors/result.ts'
import { cutText } from '../text/user-text.ts'

/**
 * Where a call that has not run may still succeed.
 *
 * - `same_instance`: the tunnel is away, and may be back in a moment.
 * - `other_instance`: this instance cannot take the call.
 * - `other_then_same`: this instance is full. It makes room if no other one takes the call.
 * - `healthier_then_same`: the caller's calls fail at this instance. It takes the call if no healthier one does.
 * - `login_holder`: this instance lacks the caller's login, which another one may have.
 */
const RETRIES = ['same_instance', 'other_instance', 'other_then_same', 'healthier_then_same', 'login_holder'] as const
export type Retry = (typeof RETRIES)[number]

export interface NotRun extends Failure {
  readonly ran: 'no'
  /** Absent if another try would fail in the same way. */
  readonly retry?: Retry
}

export interface MayHaveRun extends Failure {
  readonly ran: 'maybe'
  readonly retry?: never
}

export type CallFailure = NotRun | MayHaveRun

/** The `Result` of a function on the path of a call. */
export type Attempt<T> = { readonly ok: true; readonly value: T } | CallFailure

export const notRun = (code: ErrorCode, message: string, details?: Failure['details']): NotRun => ({
  ...fail(code, message, details),
  ran: 'no',
})

/** Edge nodes and proxies repeat a request after the status 503, and MCP clients after the end of a session. */
const invitesRepeat = (code: ErrorCode): boolean =>
  ERRORS[code].http === 503 || code === 'session_ended' || code === 'tool_changed'

/** A code which promises that nothing has run becomes `call_interrupted`, for those who read only the code or the status. */
export const mayHaveRun = (code: ErrorCode, message: string, details?: Failure['details']): MayHaveRun => ({
  ...fail(invitesRepeat(code) ? 'call_interrupted' : code, message, details),
  ran: 'maybe',
})

export const withRetry = (retry: Retry, failure: NotRun): NotRun => ({ ...failure, retry })

export const withoutRetry = (failure: CallFailure): CallFailure =>
  failure.retry === undefined ? failure : notRun(failure.code, failure.message, failure.details)

/** Takes the refusal of a check that comes before the call is sent: of access, of a limit, or of the input. One that has `ran` keeps it. */
export const beforeSending = (refusal: Failure | CallFailure): CallFailure =>
  'ran' in refusal ? refusal : notRun(refusal.code, refusal.message, refusal.details)

/** Returns `words` in place of a failure, and keeps whether the call has run. */
export const reworded = ({ ran }: CallFailure, { code, message, details }: Failure): CallFailure =>
  ran === 'no' ? notRun(code, message, details) : mayHaveRun(code, message, details)

/** The line with which `POST /v1/calls` ends its stream, or a watcher its answer to a request that is no call. */
export const failureLine = ({ code, message, details, ran }: Failure & { readonly ran?: CallFailure['ran'] }): string =>
  `${JSON.stringify({ error: code, message, details, ran })}\n`

/** The line with which a watcher fails an envelope. */
export const envelopeFailureLine = ({ code, message, details, ran, retry }: CallFailure): string =>
  `${JSON.stringify({ error: code, message, details, ran, retry })}\n`

const MESSAGE_CHARS_MAX = 2_000

/** Reads a failure that another process has sent. Returns undefined if the object is none. */
export const callFailureIn = (fields: JsonObject, messageCharsMax = MESSAGE_CHARS_MAX): CallFailure | undefined => {
  const { error } = fields
  if (typeof error !== 'string') return undefined
  const code = Object.hasOwn(ERRORS, error) ? (error as ErrorCode) : 'call_interrupted'
  const message = typeof fields.message === 'string' ? cutText(fields.message, messageCharsMax) : 'the call failed'
  const given = isJsonObject(fields.details) ? fields.details : {}
  const { ran = REFUSALS.includes(code) ? 'no' : 'maybe', retry } = fields
  // A watcher of 0.6.0 adds these two. Callers get `ran` in their place.
  const { no_room: _room, was_sent: _sent, ...rest } = given
  const details = Object.keys(rest).length > 0 ? rest : undefined
  if (ran !== 'no') return mayHaveRun(code, message, details)
  const known = RETRIES.find((one) => one === retry)
  const failure = notRun(code, message, details)
  return known === undefined ? failure : withRetry(known, failure)
}

/** A node that refuses a request with one of these codes has not passed it on, and need not say so with `ran`. `forbidden` can also come from a tool. */
const REFUSALS: readonly ErrorCode[] = [
  'malformed',
  'unauthenticated',
  'validation_failed',
  'rate_limited',
  'node_not_ready',
  'overloaded',
  'agent_offline',
  'tool_not_found',
  'tool_changed',
  'session_ended',
]
