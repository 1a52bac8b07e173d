import type { ErrorCode } from './errors.ts'

/** Outcome of processing external input: a value, or a failure with an error code. */
export type Result<T> = { readonly ok: true; readonly value: T } | Failure

export interface Failure {
  readonly ok: false
  readonly code: ErrorCode
  /** One sentence that names the invalid value and the limit. */
  readonly message: string
  readonly details?: Readonly<Record<string, unknown>>
}

export const ok = <T>(value: T): { readonly ok: true; readonly value: T } => ({ ok: true, value })

export const fail = (code: ErrorCode, message: string, details?: Readonly<Record<string, unknown>>): Failure =>
  details === undefined ? { ok: false, code, message } : { ok: false, code, message, details }
