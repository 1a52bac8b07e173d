/** What probes learn about an endpoint. None rejects because of anything that the endpoint does. */
import type { Tool } from '@rollcall/protocol'
import type { Agent } from '@rollcall/serving/types'
import type { Identity, RequestOptions } from '@rollcall/upstream/types'

/** `not_mcp` and `not_a2a`: a server answers, but speaks something else. `unreachable` includes errors and hangs. */
export type Outcome = 'answers' | 'needs_login' | 'not_mcp' | 'not_a2a' | 'unreachable'

export interface CheckResult {
  readonly outcome: Outcome
  /** `ok`, or what is wrong. Short enough for health data, and free of the values of headers and queries. */
  readonly cause: string
  /** Status of the answer that failed. */
  readonly status?: number | undefined
  /** How the request differed from the configured one. */
  readonly warning?: string | undefined
}

export const isAlive = ({ outcome }: CheckResult): boolean => outcome === 'answers' || outcome === 'needs_login'

export type Kind = 'mcp' | 'a2a' | 'http'
export type Transport = 'streamable-http' | 'sse' | 'stdio'

export interface ProbeOptions extends RequestOptions {
  readonly signal?: AbortSignal | undefined
  /** For each answer. Default: 20 s. */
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
  readonly kind: 'http' | 'a2a' | 'tcp'
  /** `tcp://HOST:PORT` for tcp. For a2a, the URL of the agent or of its card. */
  readonly url: string
  /** Sent in place of the headers of the service. */
  readonly headers?: Readonly<Record<string, string>> | undefined
  /** The server has no page at this URL, so 404 is its usual answer. */
  readonly expects404?: boolean
}

export interface Detection extends CheckResult {
  /** Undefined if the answer does not tell, for example without the login. Detect again later. */
  readonly kind?: Kind | undefined
  /** Present once an MCP server has answered the handshake. */
  readonly transport?: Transport | undefined
  readonly name?: string | undefined
  readonly description?: string | undefined
  readonly version?: string | undefined
  readonly instructions?: string | undefined
  /** The URLs at which an A2A card tells clients to call. */
  readonly cardUrls?: readonly string[] | undefined
  /** How an A2A agent takes messages. */
  readonly agent?: Agent | undefined
  /** Tools or skills, sorted by name. Undefined if they could not be read: keep the last ones. */
  readonly tools?: readonly Tool[] | undefined
  /** The server says that it has tools, even if it lists none. */
  readonly offersTools?: boolean | undefined
  /** The tools are left out, because the server shows them only to this login. */
  readonly hasPrivateTools?: boolean | undefined
  /** What a living endpoint did not tell, and why. For the log and the health data. */
  readonly problem?: string | undefined
  /** Lines for the log of its owner, such as the operations that are left out. They are not published. */
  readonly notes?: readonly string[] | undefined
  /** Earlier processes of a local server still serve their callers, but no new one starts. */
  readonly failsToStart?: boolean | undefined
  /** The URL itself answers 404, and this path below it stands in for it. `/`: neither does, and any answer counts. */
  readonly guessedPath?: '/mcp' | '/health' | '/' | undefined
}

/** Reads and checks one endpoint. Calls do not overlap. */
export interface Probe {
  /** Reads the description. That may open a session, or start a local server. */
  read(signal: AbortSignal, identity?: Identity): Promise<Detection>
  /** Leaves no trace at the endpoint. Needs an earlier reading that found it alive. */
  check(signal: AbortSignal): Promise<CheckResult>
  /** Ends what a reading has left open. The next reading starts anew. */
  close(): Promise<void>
}

/** What a probe hears between two calls. */
export interface ProbeListener {
  /** The endpoint has reported new tools, or reports may have been missed. */
  onChange(): void
  /** The connection has ended. `wantsReading`: the next one can be opened without harm to a user of the server. */
  onLoss(wantsReading: boolean): void
}

/** Permission to keep a connection open, and who is told what happens to it. */
export interface Streams extends ProbeListener {
  /** Returns the function that gives the permission back, or undefined if too many streams are open. */
  take(): (() => void) | undefined
}
