/** What `detect` and `check` learn about an endpoint. Neither rejects because of anything that the endpoint does. */
import type { McpDialect } from '@rollcall/client'
import type { Tool } from '@rollcall/protocol'

/** `not_mcp` and `not_a2a`: a server answers, but speaks something else. `unreachable` includes errors and hangs. */
export type Outcome = 'answers' | 'needs_login' | 'not_mcp' | 'not_a2a' | 'unreachable'

export interface CheckResult {
  readonly outcome: Outcome
  /** `ok`, or what is wrong. Short enough for health data, and free of the values of headers and queries. */
  readonly cause: string
}

export const isAlive = ({ outcome }: CheckResult): boolean => outcome === 'answers' || outcome === 'needs_login'

export type Kind = 'mcp' | 'a2a' | 'http'
export type Transport = 'streamable-http' | 'sse' | 'stdio'

export interface ProbeOptions {
  /** Sent to the origin of the URL only. */
  readonly headers?: Readonly<Record<string, string>> | undefined
  readonly signal?: AbortSignal | undefined
  /** For the whole call. Default: 5 s for `check`, 20 s for `detect`. */
  readonly timeoutMs?: number | undefined
}

export interface DetectOptions extends ProbeOptions {
  /** Tries only this kind. */
  readonly kind?: Kind | undefined
  /** The URL holds a login, as headers would. */
  readonly isSecretUrl?: boolean | undefined
  /** Also returns tools that the server marks as private to the caller. */
  readonly publishesPrivateTools?: boolean | undefined
}

export interface CheckTarget {
  readonly kind: Kind | 'tcp'
  /** `tcp://HOST:PORT` for tcp. For a2a, the URL of the agent or of its card. */
  readonly url: string
  /** Saves requests if known. */
  readonly transport?: Transport | undefined
  readonly dialect?: McpDialect | undefined
}

export interface Detection extends CheckResult {
  /** Undefined if the answer does not tell, for example without the login. Detect again later. */
  readonly kind?: Kind | undefined
  readonly transport?: Transport | undefined
  readonly name?: string | undefined
  readonly description?: string | undefined
  readonly version?: string | undefined
  readonly instructions?: string | undefined
  /** Tools or skills, sorted by name. Undefined if they could not be read: keep the last ones. */
  readonly tools?: readonly Tool[] | undefined
  /** What a living endpoint did not tell, and why. For the log and the health data. */
  readonly problem?: string | undefined
  /** An MCP server offers to report changes of its tools. */
  readonly reportsChanges?: boolean | undefined
  /** The cheapest way to check this endpoint from now on. */
  readonly target: CheckTarget
}
