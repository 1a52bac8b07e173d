/** Converts failures to HTTP responses. Errors of routes, Fastify and Node's parser share one format. */
import { beforeSending, type CallFailure, ERRORS, type ErrorCode, type Failure, fail, LIMITS } from '@rollcall/protocol'
import type { FastifyError, FastifyReply } from 'fastify'

export interface ErrorBody {
  readonly error: ErrorCode
  readonly message: string
  readonly request_id: string
  readonly details?: Readonly<Record<string, unknown>>
  /** Only in the answer to a call. */
  readonly ran?: CallFailure['ran']
}

/** Wraps a failure for code that reports errors by throwing. */
export class FailureError extends Error {
  readonly failure: Failure

  constructor(failure: Failure) {
    super(failure.message)
    this.name = 'FailureError'
    this.failure = failure
  }
}

export const errorBody = (failure: Failure, requestId: string, ran?: CallFailure['ran']): ErrorBody => ({
  error: failure.code,
  message: failure.message,
  request_id: requestId,
  ...(failure.details === undefined ? {} : { details: failure.details }),
  ...(ran && { ran }),
})

/** Sends a failure as the response. On a route for calls, one without `ran` comes from a check before the handler has sent anything. */
export const sendFailure = (reply: FastifyReply, failure: Failure): FastifyReply => {
  const retryAfter = retryAfterSeconds(failure)
  if (retryAfter !== undefined) reply.header('retry-after', retryAfter)
  const { id, declared } = reply.request
  const ran = declared?.isCall === undefined ? undefined : beforeSending(failure).ran
  return reply.code(ERRORS[failure.code].http).send(errorBody(failure, id, ran))
}

/** Returns the value of Retry-After in seconds, or undefined if the failure names no delay and is no 503. */
export const retryAfterSeconds = (failure: Failure): number | undefined => {
  const seconds = failure.details?.retry_after_seconds
  if (typeof seconds === 'number') return seconds
  return ERRORS[failure.code].http === 503 ? 5 : undefined
}

export const rateLimited = (what: string, waitSeconds: number): Failure =>
  fail('rate_limited', `${what}; retry after ${waitSeconds} s`, { retry_after_seconds: waitSeconds })

/** Returns the failure that a thrown error represents, or undefined for internal errors. */
export const failureOf = (error: unknown, bodyBytesMax: number, hasContents = false): Failure | undefined => {
  if (error instanceof FailureError) return error.failure
  if (!isFastifyError(error)) return undefined
  if (error.code === 'FST_ERR_CTP_BODY_TOO_LARGE' && hasContents)
    return fail(
      'payload_too_large',
      `the request with its contents is larger than ${LIMITS.contentRequestBytesMax} bytes`,
    )
  if (error.code === 'FST_ERR_CTP_BODY_TOO_LARGE')
    return fail('payload_too_large', `the request body is larger than ${bodyBytesMax} bytes (limits.body_bytes)`)
  const status = error.statusCode
  if (status === undefined || status < 400 || status >= 500) return undefined
  return fail('malformed', error.message)
}

const isFastifyError = (error: unknown): error is FastifyError => error instanceof Error && 'statusCode' in error

/** Formats a failure as a field of a successful response: the code, a colon and the message. */
export const reasonText = ({ code, message }: Failure): string => `${code}: ${message}`
