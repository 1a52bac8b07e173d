/**
 * The loop. It keeps the registry equal to what the probes see of the targets that the sources want.
 *
 *     source ─► fleet ─► entry ─┬─ observer ─► probe ─► endpoint
 *                               └─ publisher ─► record and heartbeats ─► registry
 */
import { randomUUID } from 'node:crypto'
import { type Clock, systemClock, watchToken } from '@rollcall/client'
import type { GoodbyeReason } from '@rollcall/protocol'
import { CallTunnels, type LoginFiles, LoginStore } from '@rollcall/serving'
import type { WatcherEvent } from '../event.ts'
import type { Source } from '../target.ts'
import { Fleet } from './fleet.ts'
import { type FleetIdentity, FleetKeys } from './fleet-keys.ts'
import { patientGate } from './gate.ts'
import { cleanUpLogins } from './login-cleanup.ts'
import { Presence } from './presence.ts'
import { REFRESH_MS } from './reading-times.ts'
import { Registry, type RegistryOptions } from './registry.ts'
import { Sessions } from './sessions.ts'
import type { Shared } from './shared.ts'
import { Teams, type TeamsInit } from './teams.ts'
import { followToken } from './token-mark.ts'

export interface WatcherInit extends TeamsInit {
  /** Its token is one without the key of a team. */
  readonly registry: RegistryOptions
  readonly sources: readonly Source[]
  /** Absent if all targets report on themselves. */
  readonly identity?: FleetIdentity
  /** For targets that set none. */
  readonly refreshMs?: number | undefined
  readonly timeoutMs?: number | undefined
  readonly drainMs?: number | undefined
  readonly callableIn?: Shared['callableIn'] | undefined
  readonly loginsIn?: Shared['loginsIn'] | undefined
  /** No callable server may be given one of these. */
  readonly secretPaths?: Shared['secretPaths'] | undefined
  /** Where the logins and keys of callers are kept. */
  readonly loginFiles?: LoginFiles
  readonly onEvent: (event: WatcherEvent) => void
  /** Called when the number of targets of a source changes. */
  readonly onCount?: (source: string, count: number) => void
  /** The watcher has reached a node, after it had lost its connection. */
  readonly onRecovered?: (url: string) => void
  readonly clock?: Clock
}

export const INTERVAL_MS = 10_000
/** The default interval grows so that a large fleet makes one check in this time. */
export const PER_CHECK_MS = 30
/** Container engines kill a program that has not stopped after ten seconds. */
export const DRAIN_MS = 5_000
const READINGS_MAX = 8
const CHECKS_MAX = 32
const PATIENCE_MS = 500
/** Each costs a connection, a session at the server, and memory. Further servers are read at each refresh. */
export const STREAMS_MAX = 64
/** A problem of the whole watcher that lasts is reported once in this time, and again after a lost connection. */
const REPEAT_MS = 300_000

export class Watcher {
  /** Resolves after `stop`. Rejects with the error of a source, after the goodbye. */
  readonly ended: Promise<void>
  readonly #init: WatcherInit
  readonly #shared: Shared
  readonly #fleets: Fleet[] = []
  readonly #end = new AbortController()
  readonly #reported = new Set<string | undefined>()
  #forgetAtMs = 0
  #streams = 0
  #reason: GoodbyeReason = 'stopped'
  #presence: Presence | undefined

  /** Starts the loop. */
  constructor(init: WatcherInit) {
    this.#init = init
    const teams = new Teams(init, init.registry.token !== undefined)
    const registry = new Registry({ ...init.registry, ...(teams.own && { token: teams.own.token }) })
    const size = (): number => this.#fleets.reduce((sum, fleet) => sum + fleet.size, 0)
    this.#shared = {
      clock: init.clock ?? systemClock,
      runId: randomUUID(),
      secretPaths: {
        "the token's file": process.env.ROLLCALL_TOKEN_FILE?.trim(),
        'the saved logins': init.loginFiles?.folder,
        ...init.secretPaths,
      },
      registry,
      teams,
      sessions: new Sessions({
        registries: registry.urls,
        warn: this.#warn,
        onReconnect: () => this.#fleets.map((fleet) => fleet.onReconnect()),
        onRecovered: (url) => {
          // The next loss must be printed again, or the last line would say that the watcher is connected.
          this.#reported.clear()
          init.onRecovered?.(url)
        },
      }),
      tunnels: new CallTunnels({
        registries: registry.urls,
        token: init.registry.token ?? init.registry.adminToken,
        warn: this.#warn,
      }),
      callableIn: init.callableIn ?? [],
      loginsIn: init.loginsIn ?? [],
      logins: init.loginFiles && new LoginStore(init.loginFiles, this.#warn),
      readings: patientGate(READINGS_MAX, PATIENCE_MS),
      checks: patientGate(CHECKS_MAX, PATIENCE_MS),
      takeStream: () => this.#takeStream(),
      defaults: {
        intervalMs: () => Math.max(INTERVAL_MS, size() * PER_CHECK_MS),
        refreshMs: init.refreshMs ?? REFRESH_MS,
        drainMs: Math.max(init.drainMs ?? 0, DRAIN_MS),
        timeoutMs: init.timeoutMs,
      },
      onYield: () => this.#fleets.map((fleet) => fleet.sweepSoon()),
      onAbandoned: () => this.#presence?.publisher.onAbandoned(),
      emit: (event) => (event.name === undefined && event.detail ? this.#warn(event.detail) : init.onEvent(event)),
    }
    this.ended = this.#run()
  }

  /** Says goodbye for itself and for what ends with it, and ends all sessions at their servers. Never rejects. */
  async stop(reason: GoodbyeReason = 'stopped'): Promise<void> {
    if (!this.#end.signal.aborted) this.#reason = reason
    this.#end.abort()
    await Promise.allSettled([this.ended])
  }

  async #run(): Promise<void> {
    const { sources, identity, registry } = this.#init
    const { signal } = this.#end
    const names = sources.map(({ name }) => name)
    const keys = identity && new FleetKeys(identity, names, this.#shared.teams.own)
    this.#presence = keys && new Presence(keys, names, this.#shared)
    const stopped = new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve()))
    const tasks = [
      watchToken({ ...registry, warn: this.#warn, signal }),
      ...this.#shared.teams.tokens.map((token) =>
        watchToken({ registries: registry.registries, token, warn: this.#warn, signal }),
      ),
      ...(keys ? [registry.token, ...this.#shared.teams.tokens] : []).map((token) =>
        followToken(token, this.#shared.clock, signal, () => {
          for (const one of [this.#presence?.publisher, ...this.#fleets]) one?.onTokenChange()
        }),
      ),
      ...sources.map((source) => this.#follow(source, keys)),
      cleanUpLogins(this.#shared.logins, this.#shared, signal),
    ]
    try {
      await Promise.race([stopped, Promise.all([stopped, ...tasks])])
    } finally {
      this.#end.abort()
      await Promise.all([
        this.#shared.sessions.stop(this.#reason, this.#presence?.isUnderstood === true),
        this.#presence?.publisher.stop(),
        ...this.#fleets.map((fleet) => fleet.stop()),
      ])
      await this.#shared.tunnels.stop()
      await this.#shared.logins?.settle()
    }
  }

  async #follow(source: Source, keys: FleetKeys | undefined): Promise<void> {
    const fleet = new Fleet(source.name, keys, this.#shared)
    this.#fleets.push(fleet)
    let count: number | undefined
    await source.follow(
      {
        want: (targets, unreadable = []) => {
          if (count !== targets.length) this.#init.onCount?.(source.name, targets.length)
          count = targets.length
          fleet.want(targets, unreadable)
        },
        warn: this.#warn,
      },
      this.#end.signal,
    )
  }

  #takeStream(): (() => void) | undefined {
    if (this.#streams === STREAMS_MAX) return undefined
    this.#streams++
    return () => this.#streams--
  }

  readonly #warn = (detail: string): void => {
    const nowMs = (this.#init.clock ?? systemClock).monotonicMs()
    if (nowMs > this.#forgetAtMs) {
      this.#reported.clear()
      this.#forgetAtMs = nowMs + REPEAT_MS
    }
    if (this.#reported.has(detail)) return
    this.#reported.add(detail)
    this.#init.onEvent({ kind: 'problem', detail })
  }
}
