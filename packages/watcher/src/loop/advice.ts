/** What the owner of a target is told about the results of its probes. */
import type { CheckResult, Detection } from '../probes/types.ts'
import type { Target } from '../target.ts'

export const hasLogin = ({
  headers,
  forCallers,
  isSecretUrl,
}: Pick<Target, 'headers' | 'forCallers' | 'isSecretUrl'>): boolean =>
  isSecretUrl === true || Object.keys({ ...headers, ...forCallers?.headers }).length > 0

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
  if (outcome === 'needs_login' && target.callable?.login !== undefined) return warning ?? detection.problem
  if (outcome === 'needs_login' && hasLogin(target)) return adviceOnCheck(detection, target)
  if (outcome === 'needs_login' && target.protocol !== 'http') return `${cause}; to have its tools read, set ${headers}`
  const isJudged = target.check === undefined && target.self?.isChecked !== false
  if (status === 404 && isJudged)
    return `${cause}; for another path, set ${path}, or to check something else, set ${check}`
  return warning
}

export const adviceOnCheck = ({ outcome, cause, warning }: CheckResult, target: Target): string | undefined =>
  warning ??
  (outcome === 'needs_login' && hasLogin(target) && target.callable?.login === undefined
    ? `${cause}, although the watcher sends one; has that expired?`
    : undefined)
