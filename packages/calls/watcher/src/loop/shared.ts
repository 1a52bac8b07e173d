/** What the entries of one watcher share. */
import type { Clock } from '@rollcall/client'
import type { CallTunnels, LoginStore } from '@rollcall/serving'
import type { WatcherEvent } from '../event.ts'
import type { SecretPaths } from '../offers/secret-paths.ts'
import type { Gate } from './gate.ts'
import type { Registry } from './registry.ts'
import type { Sessions } from './sessions.ts'
import type { Teams } from './teams.ts'

export interface Shared {
  /** Times visits, retries and calls. Checks and heartbeats use the clock of the system. */
  readonly clock: Clock
  /** Differs at each start. */
  readonly runId: string
  readonly secretPaths: SecretPaths
  readonly registry: Registry
  readonly teams: Teams
  readonly sessions: Sessions
  readonly tunnels: CallTunnels
  /** Compose projects and namespaces whose labels may make a service callable. */
  readonly callableIn: readonly string[]
  /** Those whose labels may also ask for the logins and keys of people. */
  readonly loginsIn: readonly string[]
  /** Undefined if the watcher has no key file, beside which it could keep them. */
  readonly logins: LoginStore | undefined
  readonly readings: Gate
  readonly checks: Gate
  /** Returns the function that gives the permission for a stream back, or undefined if too many are open. */
  readonly takeStream: () => (() => void) | undefined
  /** For targets that set none. */
  readonly defaults: {
    readonly intervalMs: () => number
    readonly refreshMs: number
    /** Time for the running calls of an entry that ends. */
    readonly drainMs: number
    readonly timeoutMs: number | undefined
  }
  /** An entry was taken over by another process. */
  readonly onYield: () => void
  /** That process has ended. */
  readonly onAbandoned: () => void
  readonly emit: (event: WatcherEvent) => void
}
