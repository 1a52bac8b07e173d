/** Errors of the client: the error codes of the API and codes that only a client can detect. */
import {
  ERRORS,
  type ErrorCode,
  type ErrorSpec,
  isJsonObject,
  type JsonObject,
  parseJsonObject,
} from '@rollcall/protocol'

/** Error codes that nodes never send. */
export const CLIENT_ERRORS = {
  unreachable: {
    http: 0,
    exit: 5,
    retryable: true,
    meaning: 'No registry answered.',
    remedy: 'Check the URL, and that a node runs there; `rollcall dev` starts some on this machine.',
  },
  tool_error: {
    http: 0,
    exit: 1,
    retryable: false,
    meaning: 'The tool has run and reports an error, or the task has failed.',
    remedy: 'Read its message, which comes from the tool or the agent.',
  },
} as const satisfies Record<string, ErrorSpec>

export type ClientErrorCode = ErrorCode | keyof typeof CLIENT_ERRORS

export const errorSpec = (code: ClientErrorCode): ErrorSpec =>
  code === 'unreachable' || code === 'tool_error' ? CLIENT_ERRORS[code] : ERRORS[code]

export interface RollcallErrorInit {
  readonly requestId?: string | undefined
  /** HTTP status. Absent if there was no response. */
  readonly http?: number | undefined
  /** Registry that received the request. */
  readonly registry?: string | undefined
  readonly details?: JsonObject | undefined
  /** The wait that the node asks for, as in the header Retry-After, in milliseconds. */
  readonly retryAfterMs?: number | undefined
  readonly mayHaveWritten?: boolean | undefined
  readonly ran?: 'no' | 'maybe' | undefined
  readonly cause?: unknown
}

export class RollcallError extends Error {
  readonly code: ClientErrorCode
  /** True if the same request may succeed later or at another node. */
  readonly retryable: boolean
  readonly requestId: string | undefined
  readonly http: number | undefined
  readonly registry: string | undefined
  readonly details: JsonObject | undefined
  readonly retryAfterMs: number | undefined
  /** True if a node may have applied the write all the same, also one that was asked before the node of this error. */
  readonly mayHaveWritten: boolean
  /** For a call of a tool or a step of a task: `no` if nothing has run, so that it is safe to repeat. */
  readonly ran: 'no' | 'maybe' | undefined

  constructor(code: ClientErrorCode, message: string, init: RollcallErrorInit = {}) {
    super(message, init.cause === undefined ? undefined : { cause: init.cause })
    this.name = 'RollcallError'
    this.code = code
    this.retryable = errorSpec(code).retryable
    this.requestId = init.requestId
    this.http = init.http
    this.registry = init.registry
    this.details = init.details
    this.retryAfterMs = init.retryAfterMs
    this.mayHaveWritten = init.mayHaveWritten === true
    this.ran = init.ran
  }
}

/**
 * Returns true if a request that failed with this code may have been executed. Rejected requests were not.
 * `node_not_ready` and `storage_unavailable` guarantee that it was not and never will be.
 */
export const mayHaveRun = (code: ClientErrorCode): boolean =>
  code === 'unreachable' || code === 'timeout' || code === 'internal_error'

export interface FailedAnswer {
  readonly status: number
  readonly body: string
  readonly registry: string
  /** Value of Retry-After, or null. */
  readonly retryAfter: string | null
}

/**
 * Converts a response other than 2xx to an error. Proxies send other bodies, and newer nodes may send unknown codes. In
 * both cases the HTTP status determines the code, and `details.error` keeps the unknown one.
 */
export const errorOfAnswer = (answer: FailedAnswer): RollcallError => {
  const body = parseJsonObject(answer.body)
  const sent = typeof body?.error === 'string' ? body.error : undefined
  const known = sent !== undefined && Object.hasOwn(ERRORS, sent) ? (sent as ErrorCode) : undefined
  const message = typeof body?.message === 'string' ? body.message : (sent ?? `unexpected HTTP status ${answer.status}`)
  const details = isJsonObject(body?.details) ? body.details : undefined
  return new RollcallError(known ?? codeOfStatus(answer.status), message, {
    http: answer.status,
    registry: answer.registry,
    // Other servers send X-Request-Id, too, but only nodes repeat it in the body.
    requestId: typeof body?.request_id === 'string' ? body.request_id : undefined,
    details: known === undefined && sent !== undefined ? { ...details, error: sent } : details,
    retryAfterMs: retryAfterMs(answer.retryAfter),
  })
}

const STATUS_CODES: Readonly<Record<number, ClientErrorCode>> = {
  400: 'malformed',
  401: 'unauthenticated',
  403: 'forbidden',
  404: 'not_found',
  409: 'already_registered',
  413: 'payload_too_large',
  422: 'validation_failed',
  426: 'protocol_incompatible',
  429: 'rate_limited',
  // Proxies return these if a node is unreachable.
  502: 'unreachable',
  503: 'unreachable',
  504: 'timeout',
}

const codeOfStatus = (status: number): ClientErrorCode =>
  STATUS_CODES[status] ?? (status >= 500 ? 'internal_error' : 'malformed')

/** Parses only the form in seconds. A date would require the clock of the node. */
const retryAfterMs = (value: string | null): number | undefined =>
  value !== null && /^\d{1,6}$/.test(value.trim()) ? Number(value) * 1000 : undefined
