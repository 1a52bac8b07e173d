/** What the owner of a target is told about the results of its probes. */
import { type EnvironmentOptions, withheldNames } from '@rollcall/upstream'
import { type CheckResult, type Detection, isAlive } from '../probes/types.ts'
import type { Target } from '../target.ts'
import { hasLogin } from '../target.ts'

/** Returns what a record lacks although its endpoint is alive. It is published. */
export const gapOf = ({ problem, hasPrivateTools }: Detection, { optionNames }: Target): string | undefined =>
  hasPrivateTools
    ? `the tools are private to this login and not published; ${optionNames.privateTools} shows them to everyone`
    : problem

export const adviceOnReading = (detection: Detection, target: Target): string | undefined => {
  const { outcome, cause, status, guessedPath, warning } = detection
  const { path, check, headers } = target.optionNames
  if (guessedPath === '/mcp')
    return `its root answers 404, so it is registered with the path /mcp; for another path, set ${path}`
  if (guessedPath === '/health')
    return `its root answers 404, so /health is checked; to check something else, set ${check}`
  if (guessedPath === '/')
    return `its root answers 404, which shows only that a server listens; for a better check, set ${check}`
  if (outcome === 'needs_login' && target.callable?.login !== undefined) return warning ?? detection.problem
  if (outcome === 'needs_login' && hasLogin(target)) return adviceOnCheck(detection, target)
  if (outcome === 'needs_login' && (target.protocol !== 'http' || target.openapi))
    return `${cause}; to have its tools read, set ${headers}`
  if (status === 404 && target.check === undefined)
    return `${cause}; for another path, set ${path}, or to check something else, set ${check}`
  return warning
}

const NAMES_MAX = 200

/**
 * Names the variables that a local server, which has failed, does not inherit. The names tell which secrets the watcher has, also
 * those of other teams, so this is only for its own log, and never for a record.
 */
export const adviceOnStart = (
  detection: Detection,
  variables: EnvironmentOptions,
  option: string,
): string | undefined => {
  // A server whose callers have keys counts as alive although it exits.
  const hasFailed = !isAlive(detection) || (detection.outcome === 'needs_login' && detection.problem !== undefined)
  const names = hasFailed && !detection.cause.includes('cannot be started') ? withheldNames(variables) : []
  if (names.length === 0) return undefined
  const more = names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : ''
  return `if it needs an environment variable, name that in ${option}; it does not inherit ${names.slice(0, NAMES_MAX).join(', ')}${more}`
}

export const adviceOnCheck = ({ outcome, cause, warning }: CheckResult, target: Target): string | undefined =>
  warning ??
  (outcome === 'needs_login' && hasLogin(target) && target.callable?.login === undefined
    ? `${cause}, although the watcher sends one; has that expired?`
    : undefined)
