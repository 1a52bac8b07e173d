/**
 * Runs `rollcall run`: registers the entity, sends heartbeats and stops cleanly.
 *
 *     registering ──► sending ──► ended by a signal (0), by the wrapped command (its exit code), or by a node (3, 4)
 *
 * In every case an active entity says goodbye first. The wrapped command keeps running for the time of the drain, in
 * which proxies learn of the goodbye. Then it is stopped, with all that it started.
 */
import {
  type EndpointCheck,
  type Ensured,
  errorSpec,
  type GoodbyeReason,
  type HeartbeatSession,
  pause,
  type StopReason,
  systemClock,
} from '@rollcall/client'
import type { Tunnel } from '@rollcall/client/node'
import { EXIT } from '../program/failure.ts'
import { forwardableSignals, onSignals } from '../program/signals.ts'
import { Child, type ChildInit } from './child.ts'
import { ensureRegistered, type Registration } from './ensure-registered.ts'
import type { Listing } from './listing.ts'

export interface AgentInit {
  readonly registration: Omit<Registration, 'signal'>
  /** Creates the session. Called once the entity is registered. */
  readonly makeSession: () => HeartbeatSession
  /** Creates the check of the endpoint, if there is one. Heartbeats are sent only while it succeeds. */
  readonly makeCheck?: (onChange: (isUp: boolean, detail: string) => void) => EndpointCheck
  /** Follows the endpoint, and registers the entity with what it says. Also decides about heartbeats, without `makeCheck`. */
  readonly listing: Listing | undefined
  /** Stays open from the registration to the end of the drain. */
  readonly tunnel?: Tunnel | undefined
  readonly child: ChildInit | undefined
  /** Time between the goodbye and the signal to the command. */
  readonly drainMs: number
  readonly say: (line: string) => void
  readonly printError: (line: string) => void
}

type End = { readonly exit: number } | { readonly reason: StopReason } | { readonly signal: NodeJS.Signals }

/** Without a command, these signals stop the heartbeats, except for the last two. */
const OWN_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT', 'SIGUSR1', 'SIGUSR2'] as const
/** `npx` and `timeout` repeat a signal that the whole process group has received. */
const ECHO_MS = 300
/** The drain starts after this time even if the node has not acknowledged the goodbye. */
const GOODBYE_WAIT_MS = 1_000

export class Agent {
  readonly #init: AgentInit
  readonly #stop = new AbortController()
  readonly #endDrain = new AbortController()
  #child: Child | undefined
  #session: HeartbeatSession | undefined
  #check: EndpointCheck | undefined
  #isRegistering = false
  #wasConnected = false
  #stopSignalMs: number | undefined
  #left: Promise<void> | undefined
  #listingStopped: Promise<void> | undefined

  constructor(init: AgentInit) {
    this.#init = init
  }

  /** Resolves with the exit code. @throws the errors of `ensureRegistered` and `Child.start`. */
  async run(): Promise<number> {
    let release = (): void => undefined
    const signaled = new Promise<End>((resolve) => {
      const signals = this.#init.child === undefined ? OWN_SIGNALS : forwardableSignals()
      release = onSignals(signals, (signal) => this.#onSignal(signal, resolve))
    })
    try {
      const child = this.#init.child === undefined ? undefined : await Child.start(this.#init.child)
      this.#child = child
      void child?.ended.then(() => this.#endDrain.abort())
      const end = await Promise.race([
        this.#sendHeartbeats(),
        signaled,
        ...(child === undefined ? [] : [exitOf(child)]),
      ])
      if ('exit' in end) {
        await this.#leave('exited')
        return end.exit
      }
      if ('signal' in end) {
        await this.#leave()
        child?.forward(end.signal)
        return (await child?.ended) ?? EXIT.ok
      }
      const { code, message, closeCode } = end.reason
      const remedy = code === 'revoked' ? ` ${errorSpec('secret_revoked').remedy}` : ''
      this.#init.printError(`rollcall: ${code}: ${message}${remedy} (close code ${closeCode})`)
      return code === 'deregistered' ? EXIT.notFound : EXIT.rejected
    } finally {
      await this.#leave()
      await Promise.all([this.#session?.stop(), this.#child?.stop(), this.#listingStopped, this.#init.tunnel?.stop()])
      release()
    }
  }

  #onSignal(signal: NodeJS.Signals, stop: (end: End) => void): void {
    const child = this.#child
    if (child === undefined) {
      if (signal !== 'SIGUSR1' && signal !== 'SIGUSR2') stop({ signal })
    } else if (signal !== 'SIGINT' && signal !== 'SIGTERM') child.forward(signal)
    else if (this.#stopSignalMs === undefined) {
      this.#stopSignalMs = systemClock.monotonicMs()
      stop({ signal })
    } else if (systemClock.monotonicMs() - this.#stopSignalMs > ECHO_MS) {
      if (this.#endDrain.signal.aborted) child.forward(signal)
      else this.#endDrain.abort()
    }
  }

  /** Says goodbye and waits for the drain, once. */
  #leave(reason: GoodbyeReason = 'stopped'): Promise<void> {
    this.#left ??= this.#goodbyeAndDrain(reason)
    return this.#left
  }

  async #goodbyeAndDrain(reason: GoodbyeReason): Promise<void> {
    const { signal } = this.#endDrain
    this.#stop.abort()
    this.#check?.stop()
    this.#listingStopped = this.#init.listing?.stop()
    await Promise.race([this.#session?.stop({ reason }), pause(systemClock, GOODBYE_WAIT_MS, signal)])
    // No proxy knows an entity that was never active.
    if (this.#child !== undefined && this.#wasConnected) await pause(systemClock, this.#init.drainMs, signal)
    this.#endDrain.abort()
  }

  /** Rejects if registration fails. Resolves if a node ends the session for good. Otherwise stays pending. */
  async #sendHeartbeats(): Promise<End> {
    const { registration, makeCheck, listing, say } = this.#init
    const outcome = await this.#register()
    if (outcome === undefined || this.#stop.signal.aborted) return new Promise<End>(() => undefined)
    if (outcome !== 'unchanged') say(`${outcome} ${this.#name ?? ''} as ${registration.id}`)
    this.#init.tunnel?.start()
    return new Promise<End>((resolve, reject) => {
      const start = (): void => this.#startSession(resolve, reject)
      if (makeCheck === undefined) {
        if (listing === undefined) return start()
        let wasUp: boolean | undefined
        return listing.follow((isUp, detail) => {
          if (!isUp) say(`no heartbeats until the endpoint answers: ${detail}`)
          else if (wasUp === false) say('the endpoint answers')
          // A session of its own carries the goodbye of an entity that is not active.
          if (!wasUp) start()
          else if (isUp) this.#session?.beatNow()
          if (!isUp) void this.#session?.stop({ reason: 'check_failed', evenIfNeverActive: true })
          wasUp = isUp
        })
      }
      this.#check = makeCheck((isUp, detail) => {
        say(isUp ? 'the endpoint answers' : `no heartbeats until the endpoint answers: ${detail}`)
        if (isUp) start()
        else void this.#session?.stop({ reason: 'check_failed' })
      })
      this.#check.start()
    })
  }

  get #name(): string | undefined {
    return this.#init.listing?.name ?? this.#init.registration.fields.name
  }

  #register(): Promise<Ensured | undefined> {
    const { listing, registration } = this.#init
    return listing?.register() ?? ensureRegistered({ ...registration, signal: this.#stop.signal })
  }

  #startSession(resolve: (end: End) => void, reject: (error: unknown) => void): void {
    const session = this.#init.makeSession()
    this.#session = session
    session.on('connected', () => {
      this.#wasConnected = true
    })
    session.on('error', ({ code }) => {
      if (code === 'entity_not_found') this.#reregister().catch(reject)
    })
    void session.stopped.then((reason) => {
      if (reason !== undefined) resolve({ reason })
    })
    session.start()
  }

  /** Registers again after an instance has expired, or after the registry lost the record with its disk. */
  async #reregister(): Promise<void> {
    const { registration, say } = this.#init
    if (this.#isRegistering || this.#name === undefined) return
    this.#isRegistering = true
    try {
      const outcome = await this.#register()
      if (outcome !== 'registered') return
      say(`registered ${this.#name} as ${registration.id} again`)
      this.#session?.beatNow()
    } finally {
      this.#isRegistering = false
    }
  }
}

const exitOf = async (child: Child): Promise<End> => ({ exit: await child.ended })
