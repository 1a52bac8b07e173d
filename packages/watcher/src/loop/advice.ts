/** What the owner of a target is told about the results of its probes. */
import { dialable } from '../probes/fetcher.ts'
import type { CheckResult, Detection } from '../probes/types.ts'
import type { Target } from '../target.ts'

export const hasLogin = ({ headers, forCallers, isSecretUrl }: Target): boolean =>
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

/** Causes are published, and the path of a private address may be a secret. */
export const withoutAddress = (text: string, { address, check, fields, self, callable }: Target): string => {
  const urls = self === undefined ? [address, typeof check === 'object' ? check.url : undefined] : []
  const hidden = urls.flatMap((url) => (url === undefined || url === fields.entity_url ? [] : [new URL(dialable(url))]))
  // A cause may have only the start of a long URL, a redirect may repeat the path, and a server may quote it alone.
  const rest = text.replace(/(?<=\/\/([^\s/]+))\/\S+/g, (path, host: string) =>
    hidden.some((url) => isLike(url, host, path)) ? '/…' : path,
  )
  const shown = hidden.reduce((all, { pathname }) => (pathname.length > 1 ? all.replaceAll(pathname, '/…') : all), rest)
  return callable === undefined || fields.entity_url ? shown : hidden.reduce(withoutHost, shown)
}

/** For an owner who lists no URL, so that nobody calls around the rules. Errors of the system name the address after their code. */
const withoutHost = (text: string, { origin, host, hostname }: URL): string =>
  [`${origin}/…`, origin, `//${host}`, ...(host === hostname ? [] : [host]), `Host: ${hostname}`]
    .reduce((all, form) => all.replaceAll(form, 'its address'), text)
    .replace(/\b((?:connect|getaddrinfo|read|write) E[A-Z_]+) (?:its address|[^\s,;]+)/g, '$1')

const isLike = ({ hostname, port, pathname }: URL, host: string, path: string): boolean =>
  (host.toLowerCase().startsWith(hostname) && host.endsWith(port)) ||
  (pathname.length > 1 && path.includes(pathname.slice(0, 8)))
