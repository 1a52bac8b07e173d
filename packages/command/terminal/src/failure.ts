/** The ways in which a command fails, and their exit codes. */
import type { ErrorCode, Failure, JsonObject } from '@rollcall/protocol'
import { UsageError } from '@rollcall/watcher/input'

export const EXIT = { ok: 0, failed: 1, usage: 2, notFound: 3, rejected: 4, unreachable: 5 } as const

export { UsageError }

/** Local failure that involves no registry, such as a missing key file. */
export class LocalError extends Error {
  readonly code: ErrorCode

  constructor(failure: Failure) {
    super(failure.message)
    this.name = 'LocalError'
    this.code = failure.code
  }
}

/** Failure with an error code that is specific to the command. */
export class CommandError extends Error {
  readonly code: string
  readonly exit: number
  /** Printed with --json. */
  readonly details: JsonObject | undefined
  readonly requestId: string | undefined
  /** How to go on. It comes before the advice of the command for its changes. */
  readonly remedy: string | undefined

  constructor(init: {
    readonly code: string
    readonly exit: number
    readonly message: string
    readonly details?: JsonObject
    readonly requestId?: string | undefined
    readonly remedy?: string | undefined
    readonly cause?: unknown
  }) {
    super(init.message, { cause: init.cause })
    this.name = 'CommandError'
    this.code = init.code
    this.exit = init.exit
    this.details = init.details
    this.requestId = init.requestId
    this.remedy = init.remedy
  }
}

/** Standard output takes no more. */
export class OutputError extends CommandError {
  /** The reader has closed the pipe early, as in `rollcall search | head`, and nothing that matters is lost. */
  readonly isHarmless: boolean

  constructor(cause: NodeJS.ErrnoException, how: { readonly isSecret?: boolean; readonly remedy?: string } = {}) {
    const message = `cannot write ${how.isSecret ? 'the secret ' : ''}to standard output: ${cause.message}`
    super({ code: 'output_failed', exit: EXIT.failed, message, remedy: how.remedy, cause })
    this.name = 'OutputError'
    this.isHarmless = cause.code === 'EPIPE' && how.isSecret !== true
  }
}

export interface Candidate {
  readonly entity_id: string
  readonly name: string
  readonly status: string
  readonly entity_url?: string
}

/** An argument names several entities. */
export class AmbiguousError extends Error {
  readonly candidates: readonly Candidate[]

  /** @param candidates the first of the matches. */
  constructor(message: string, candidates: readonly Candidate[]) {
    super(message)
    this.name = 'AmbiguousError'
    this.candidates = candidates
  }
}
