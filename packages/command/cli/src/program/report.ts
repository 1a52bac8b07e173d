/** Converts errors to messages and exit codes. */
import { errorSpec, RollcallError } from '@rollcall/client'
import { isEditorUrl, NOT_FOR_COMMANDS } from '@rollcall/connection'
import { ERRORS, type JsonObject } from '@rollcall/protocol'
import { statusInWords } from '@rollcall/services/health'
import {
  AmbiguousError,
  type Candidate,
  type ChangesSoFar,
  CommandError,
  EXIT,
  LocalError,
  OutputError,
  UsageError,
} from '@rollcall/terminal'
import { CommanderError } from 'commander'

export interface Report {
  readonly exit: number
  readonly error: string
  readonly message: string
  readonly remedy?: string
  readonly details?: JsonObject | undefined
  readonly request_id?: string
  readonly registry?: string
  /** Entities that an ambiguous argument may mean. */
  readonly candidates?: readonly Candidate[]
  /** What the command had changed when it failed. */
  readonly changed?: readonly string[]
  readonly may_have_changed?: readonly string[]
}

const UPGRADE = 'If the node is of an earlier release than this command, upgrade it.'

/** The command builds these paths itself. A wrong URL of the node would put something before `/v1`. */
const isUnknownRoute = ({ code, message }: RollcallError): boolean =>
  code === 'not_found' && message.startsWith('no such path: /v1/')

/** A reverse proxy may really serve a node at `/mcp`, so this is only a guess, and does not replace the usual advice. */
const hintOnUrl = ({ code, http, registry = '' }: RollcallError): string =>
  isEditorUrl(registry) && ((http === 404 && !code.endsWith('_not_found')) || http === 401 || http === 405)
    ? `The URL ${NOT_FOR_COMMANDS}. If the URL is right: `
    : ''

/** Returns advice where that of the error code would mislead. */
const ownRemedy = (error: RollcallError, ofUser: string | undefined): string | undefined => {
  if (isUnknownRoute(error)) return UPGRADE
  if (error.details?.foreign_key === true)
    return 'Check --registry, and that --data names the folder with its cluster.key.'
  if (error.code === 'unauthenticated' || error.code === 'unreachable') return ofUser
  if (error.details?.mode === 'edge') return 'Name one with --registry.'
  if (error.details?.scope !== 'admin') return undefined
  return `Use the token or login of an admin${error.details.or_team === true ? ', or one that may register for that team' : ''}.`
}

/**
 * Converts an error to a report. Returns `isPrinted: true` if commander already printed it, as for help and version.
 * @param ofUser advice that follows from the user's login or context. It replaces that for `unauthenticated` and `unreachable`.
 */
export const reportOf = (
  error: unknown,
  ofUser?: string,
  changes?: ChangesSoFar,
): Report | { readonly exit: number; readonly isPrinted: true } => {
  if (error instanceof CommanderError) return { exit: error.exitCode === 0 ? EXIT.ok : EXIT.usage, isPrinted: true }
  if (error instanceof OutputError && error.isHarmless) return { exit: EXIT.ok, isPrinted: true }
  const report = reportOfCause(error, ofUser)
  if (changes === undefined) return report
  const { made, unsure, advice } = changes
  const deeds = [made.length > 0 && listed(made), unsure.length > 0 && `may have ${listed(unsure)}`].filter(Boolean)
  // The usual advice for a node that does not answer takes for granted that nothing has happened.
  const isPassing = error instanceof RollcallError && error.retryable
  const own = error instanceof CommandError ? error.remedy : undefined
  return {
    ...report,
    message: `${deeds.join(', and ')}, but did not finish: ${report.message}`,
    remedy: own ?? [!isPassing && report.remedy, advice].filter(Boolean).join(' '),
    changed: made,
    may_have_changed: unsure,
  }
}

const LISTED_MAX = 8

const listed = (texts: readonly string[]): string =>
  texts.slice(0, LISTED_MAX).join(', ') + (texts.length > LISTED_MAX ? ` and ${texts.length - LISTED_MAX} more` : '')

const reportOfCause = (error: unknown, ofUser: string | undefined): Report => {
  if (error instanceof UsageError) return { exit: EXIT.usage, error: 'usage', message: error.message }
  if (error instanceof AmbiguousError) {
    return { exit: EXIT.usage, error: 'ambiguous', message: error.message, candidates: error.candidates }
  }
  if (error instanceof LocalError) return { exit: ERRORS[error.code].exit, error: error.code, message: error.message }
  if (error instanceof CommandError)
    return {
      exit: error.exit,
      error: error.code,
      message: error.message,
      details: error.details,
      ...(error.remedy && { remedy: error.remedy }),
      ...(error.requestId && { request_id: error.requestId }),
    }
  if (error instanceof RollcallError) {
    const { exit, remedy } = errorSpec(error.code)
    return {
      exit,
      error: error.code,
      message: error.message,
      remedy: hintOnUrl(error) + (ownRemedy(error, ofUser) ?? remedy),
      ...(error.requestId === undefined ? {} : { request_id: error.requestId }),
      ...(error.registry === undefined ? {} : { registry: error.registry }),
    }
  }
  return { exit: EXIT.failed, error: 'failed', message: error instanceof Error ? error.message : String(error) }
}

export const reportText = (report: Report): string => {
  const where = [
    ...(report.request_id === undefined ? [] : [`request ${report.request_id}`]),
    ...(report.registry === undefined || report.message.includes(report.registry) ? [] : [report.registry]),
  ].join(' at ')
  const parts = [sentence(report.message), report.remedy, where === '' ? undefined : `(${where})`]
  return `rollcall: ${report.error}: ${parts.filter(Boolean).join(' ')}`
}

/** Lists the candidates of an ambiguous argument, one per line. */
export const candidateLines = ({ candidates = [] }: Report): readonly string[] =>
  candidates.map(({ entity_id: id, name, status, entity_url: url = '' }) =>
    `  ${id}  ${statusInWords(status)}  ${name}  ${url}`.trimEnd(),
  )

const sentence = (text: string): string => (/[.!?…)]$/.test(text) ? text : `${text}.`)
