/**
 * Runs the loop for one entity that reports on itself, for as long as this process and its command should live.
 *
 *     registering ──► sending ──► ended by a signal, by the wrapped command, or by evidence from a node
 *
 * In every case an active entity says goodbye first. Command and tunnel keep running for the time of the drain, in which
 * proxies learn of the goodbye. Then the command is stopped, with all that it started.
 */
import { pause, type Refusal, systemClock } from '@rollcall/client'
import type { Tunnel } from '@rollcall/client/node'
import type { GoodbyeReason } from '@rollcall/protocol'
import { Watcher, type WatcherInit } from '../loop/watcher.ts'
import type { Self, SelfListener, Source, Target } from '../target.ts'
import { Child, type ChildInit } from './child.ts'
import { forwardableSignals, onSignals } from './signals.ts'

export interface WrapperInit extends Pick<WatcherInit, 'registry' | 'onEvent' | 'secretPaths'> {
  /** Calls `want` with the target, and again if that changes, until the signal aborts. */
  readonly follow: (want: (target: Target) => void, signal: AbortSignal) => Promise<void>
  readonly self: Omit<Self, 'listener'>
  readonly listener: SelfListener
  /** Stays open from the registration to the end of the drain. */
  readonly tunnel: Tunnel | undefined
  readonly child: ChildInit | undefined
  /** Time between the goodbye and the end of command and tunnel. */
  readonly drainMs: number
}

/** `exit`: the code of the command, or 0 without one. `cause`: how a command has ended that nobody asked to. */
export type WrapperEnd = { readonly exit: number; readonly cause?: string } | { readonly refusal: Refusal }

type End = WrapperEnd | { readonly signal: NodeJS.Signals } | { readonly error: unknown }

/** Without a command, these signals stop the heartbeats, except for the last two. */
const OWN_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT', 'SIGUSR1', 'SIGUSR2'] as const
/** `npx` and `timeout` repeat a signal that the whole process group has received. */
const ECHO_MS = 300
/** The drain starts after this time even if the node has not acknowledged the goodbye. */
const GOODBYE_WAIT_MS = 1_000
/** Running calls of tools need the child. */
const CALLS_WAIT_MS = 5_000

export class Wrapper {
  readonly #init: WrapperInit
  readonly #endDrain = new AbortController()
  #child: Child | undefined
  #watcher: Watcher | undefined
  #wasConnected = false
  #isCallable = false
  #stopSignalMs: number | undefined
  #left: Promise<void> | undefined

  constructor(init: WrapperInit) {
    this.#init = init
  }

  /** @throws the error with which the registry refused the first registration, or that of `Child.start`. */
  async run(): Promise<WrapperEnd> {
    const { promise: ended, resolve: finish } = Promise.withResolvers<End>()
    const signals = this.#init.child === undefined ? OWN_SIGNALS : forwardableSignals()
    const release = onSignals(signals, (signal) => this.#onSignal(signal, finish))
    try {
      const child = this.#init.child === undefined ? undefined : await Child.start(this.#init.child)
      this.#child = child
      void child?.ended.then((exit) => {
        this.#endDrain.abort()
        finish({ exit, cause: child.cause })
      })
      this.#watcher = this.#watch(finish)
      this.#watcher.ended.catch((error: unknown) => finish({ error }))
      const end = await ended
      if ('error' in end) throw end.error
      await this.#leave('exit' in end ? 'exited' : 'stopped')
      if (!('signal' in end)) return end
      child?.forward(end.signal)
      return { exit: (await child?.ended) ?? 0 }
    } finally {
      await this.#leave('stopped')
      await Promise.all([this.#watcher?.stop(), this.#child?.stop(), this.#init.tunnel?.stop()])
      release()
    }
  }

  #watch(finish: (end: End) => void): Watcher {
    const { follow, self, listener, tunnel, registry, onEvent, drainMs, secretPaths } = this.#init
    const own: SelfListener = {
      ...listener,
      onAdmitted: () => {
        listener.onAdmitted()
        tunnel?.start()
      },
      onSession: (session) => {
        listener.onSession(session)
        session.on('connected', () => {
          this.#wasConnected = true
        })
      },
      onEnd: (end) => {
        listener.onEnd(end)
        finish(end)
      },
    }
    const whole = (target: Target): Target => ({
      ...target,
      self: { ...self, listener: own, callHealth: tunnel?.health },
      // The address changes when the tunnel moves to another relay.
      get fields() {
        return { ...target.fields, ...tunnel?.fields }
      },
    })
    const source: Source = {
      name: 'options',
      follow: ({ want }, signal) =>
        follow((target) => {
          this.#isCallable = target.callable !== undefined
          want([whole(target)])
        }, signal),
    }
    return new Watcher({ registry, onEvent, drainMs, secretPaths, sources: [source] })
  }

  #onSignal(signal: NodeJS.Signals, stop: (end: End) => void): void {
    const child = this.#child
    const isStop = child === undefined ? !signal.startsWith('SIGUSR') : signal === 'SIGINT' || signal === 'SIGTERM'
    if (!isStop) child?.forward(signal)
    else if (this.#stopSignalMs === undefined) {
      this.#stopSignalMs = systemClock.monotonicMs()
      stop({ signal })
    } else if (systemClock.monotonicMs() - this.#stopSignalMs > ECHO_MS) {
      if (this.#endDrain.signal.aborted) child?.forward(signal)
      else this.#endDrain.abort()
    }
  }

  /** Says goodbye and waits for the drain, once. */
  #leave(reason: GoodbyeReason): Promise<void> {
    this.#left ??= this.#goodbyeAndDrain(reason)
    return this.#left
  }

  async #goodbyeAndDrain(reason: GoodbyeReason): Promise<void> {
    const { signal } = this.#endDrain
    const waitMs = this.#isCallable ? CALLS_WAIT_MS : GOODBYE_WAIT_MS
    await Promise.race([this.#watcher?.stop(reason), pause(systemClock, waitMs, signal)])
    // No proxy knows an entity that was never active.
    if (this.#wasConnected) await pause(systemClock, this.#init.drainMs, signal)
    this.#endDrain.abort()
  }
}
