/** What sources tell the loop. */
import type { EntityFields, HeartbeatSession, Refusal, RegisterOptions, RollcallError } from '@rollcall/client'
import type { CallHealth } from '@rollcall/client/node'
import { type Callable, foldText, type Signer, type Tool } from '@rollcall/protocol'
import type { ForCallers, OAuthOptions } from '@rollcall/serving/types'
import type { Pod } from '@rollcall/upstream/types'
import type { CheckTarget, Detection, Kind } from './probes/types.ts'

/** Tells which targets are wanted, and when that changes. */
export interface Source {
  /** Must be the same at each start. A watcher removes only those entries that a source of this name has listed. */
  readonly name: string
  /** Runs until the signal aborts, or returns if nothing will change. A rejection ends the watcher. */
  follow(listener: SourceListener, signal: AbortSignal): Promise<void>
}

export interface SourceListener {
  /**
   * Makes these the only entries of the source. Nothing is removed before the first call, so do not call it in doubt.
   * @param unreadable ids of things that exist, but are described wrongly. Entries that an earlier run made of them stay.
   */
  want(targets: readonly Target[], unreadable?: readonly string[]): void
  /** Reports a problem. One that lasts may be reported again and again. */
  warn(problem: string): void
}

/** One thing to check and to list. */
export interface Target {
  readonly name: string
  /** Tells instances of one name apart. */
  readonly id: string
  /** Present if nobody chose the name for the registry, so that it is unique only in a project or namespace. */
  readonly scope?: Scope | undefined
  /** The team that it asks for. Without one, it is a plain entity, or of the only team that it can have. */
  readonly team?: string | undefined
  /** Compose project or namespace, if labels describe it. The settings of the watcher say which teams that may have. */
  readonly place?: string | undefined
  /** What the owner says. It wins over what is detected. */
  readonly fields: EntityFields
  /** Listed until the server tells its own. */
  readonly tools?: readonly Tool[] | undefined
  /** Where the watcher reaches the service. May contain secrets. */
  readonly address?: string | undefined
  /** An address that the platform has assigned. It is reached without a proxy, even if it looks public, as on GKE. */
  readonly internalHost?: string | undefined
  /** The ready pods behind the address. A session stays at one of them. */
  readonly pods?: readonly Pod[] | undefined
  /** Instead of an address: the command of a local MCP server, which the watcher runs. */
  readonly command?: readonly string[] | undefined
  /** The variables that the command gets beside those that programs need to run, and where it runs. */
  readonly env?: Readonly<Record<string, string | undefined>> | undefined
  readonly cwd?: string | undefined
  /** The command also gets the other variables of the watcher. */
  readonly inheritsEnv?: boolean | undefined
  /** Texts that are taken out of all that the server says about itself. */
  readonly secrets?: readonly string[] | undefined
  /** Who may call which of its tools through this watcher. */
  readonly callable?: Callable | undefined
  /** `callable` comes from the defaults of a file, which do not count for agents. */
  readonly isCallableByDefault?: boolean | undefined
  /** All callers use one session, or the one process that is also checked. */
  readonly isShared?: boolean | undefined
  /** The address has a path or query that the public URL lacks, which is taken for a login. */
  readonly isSecretUrl?: boolean | undefined
  readonly protocol?: Kind | undefined
  /** Present for an HTTP API whose operations are tools. */
  readonly openapi?: OpenApi | undefined
  /** The server is only checked. Nothing that it says about itself is registered. */
  readonly isUnread?: boolean | undefined
  /** Undefined: the check follows from the detection. */
  readonly check?: CheckTarget | 'none' | undefined
  readonly headers: Readonly<Record<string, string>>
  /** The headers and variables that depend on the caller. They are not among `headers` and `env`. */
  readonly forCallers?: ForCallers | undefined
  /** For a login by OAuth. Without a client, the watcher registers as one. */
  readonly oauth?: OAuthOptions | undefined
  readonly publishesPrivateTools?: boolean | undefined
  readonly intervalMs?: number | undefined
  readonly timeoutMs?: number | undefined
  /** Infinite: the description is read once. */
  readonly refreshMs?: number | undefined
  /** Why it is down, if that is known without a check. */
  readonly down?: string | undefined
  /**
   * How its program has ended, or is about to. `unseen`: it was killed before the source could tell whether that was planned.
   * Failed checks of a stopped one are no failure.
   */
  readonly end?: 'stopped' | 'crashed' | 'unseen' | undefined
  /** When its program started, if the source knows. Otherwise a new address means a new program. */
  readonly startedMs?: number | undefined
  /** Time in which a new program may fail its check. Default: that of the nodes. */
  readonly startPeriodMs?: number | undefined
  /** What the owner has set in vain, and why. */
  readonly warnings: readonly string[]
  readonly optionNames: OptionNames
  /** Present for an entity that reports on itself, with a key of its own. */
  readonly self?: Self | undefined
}

export interface OpenApi {
  /** `authorization` is the login that the URL had. */
  readonly document: { readonly file: string } | { readonly url: string; readonly authorization: string | undefined }
  /** Names and patterns. Undefined for an API that is not callable, whose operations are all registered. */
  readonly operations: readonly string[] | undefined
  /** The names of what the entry sends with each request. */
  readonly reserved: { readonly headers: readonly string[]; readonly query: readonly string[] }
}

export interface Scope {
  readonly name: string
  /** Decides which of two scopes gets a name that neither has yet: the earlier one. */
  readonly createdAtMs: number
}

/** How the owner sets things in the source, for the advice in warnings. */
export type OptionNames = Readonly<
  Record<'name' | 'path' | 'check' | 'headers' | 'env' | 'wholeUrl' | 'privateTools', string>
>

export interface Self {
  readonly signer: Signer
  /** That of the team, or of the secret of the service. */
  readonly serviceKey?: Signer | undefined
  readonly register: Omit<RegisterOptions, 'signal'>
  /** The owner also writes the record with `register` or `update`, so what it already says wins over what is detected. */
  readonly sharesRecord: boolean
  readonly listener: SelfListener
  /** Of an exposed port, whose requests do not pass the watcher. */
  readonly callHealth?: CallHealth | undefined
}

export interface SelfListener {
  /** The registry has the record, for the first time in this run. */
  onAdmitted(): void
  /** A write has failed before that, and is repeated. */
  onRetry(error: RollcallError, retryInMs: number): void
  /** The endpoint has told its tools, for the first time or with a change. */
  onFound(detection: Detection): void
  /** Called before the session starts. */
  onSession(session: HeartbeatSession): void
  /** Nothing more is sent. `error`: the entity was never admitted. `refusal`: the registry has shown that it was ended. */
  onEnd(end: { readonly error: unknown } | { readonly refusal: Refusal }): void
}

/** Marks the entries of one source of one watcher, so that it finds them after a restart. */
export const WATCH_LABEL = 'rollcall.watch'

export const keyOf = ({ name, id }: Pick<Target, 'name' | 'id'>): string => JSON.stringify([foldText(name), id])

/** Sources keep the targets of different projects apart, because they do not know whose labels count. */
export const keyInPlace = (target: Target): string => `${target.place} ${keyOf(target)}`

/** Returns true if the check goes to the host and port that take the calls. */
export const checksServer = ({ check, address = '' }: Target): boolean =>
  typeof check !== 'object' || URL.parse(check.url)?.host === URL.parse(address)?.host

export const hasLogin = ({
  headers,
  forCallers,
  isSecretUrl,
}: Pick<Target, 'headers' | 'forCallers' | 'isSecretUrl'>): boolean =>
  isSecretUrl === true || Object.keys({ ...headers, ...forCallers?.headers }).length > 0
