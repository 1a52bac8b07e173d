/** One session of one caller: its state, and what it holds at the server. */
import { setMaxListeners } from 'node:events'
import { type Clock, reasonOf } from '@rollcall/client'
import { ShortLivedMap } from '@rollcall/utils'
import type { Link, OpenLink } from './called-server.ts'
import { IDLE_MS, newSession, type SessionBasis, type SessionEvent, type SessionState, stepSession } from './state.ts'

export class Session {
  /** Rejects if the server cannot be used. */
  readonly opening: Promise<Link>
  /** Present once `opening` has resolved. */
  link: Link | undefined
  /** Resolves when it has ended, and nothing of it is left at the server. */
  readonly released: Promise<unknown>
  /** Fingerprints of the definitions that a window has called or was told of, by tool. */
  shown: Map<string, string> | undefined
  /** The same for the list that a client has read. Undefined before the first. */
  listed: Map<string, string> | undefined
  /** Open requests that a client can cancel, by their ids. */
  readonly requests = new ShortLivedMap<string, AbortController>()
  /** The server has ended it, and not the watcher or its caller. */
  isBroken = false
  readonly #ending = new AbortController()
  readonly #clock: Clock
  readonly #onPhase: (before: SessionState) => void
  #state: SessionState
  #cancelTimer = (): void => undefined

  constructor(basis: SessionBasis, open: OpenLink, clock: Clock, onPhase: (before: SessionState) => void) {
    const { signal } = this
    setMaxListeners(0, signal)
    this.#clock = clock
    this.#onPhase = onPhase
    this.#state = newSession(basis, clock.monotonicMs())
    this.#watchIdle()
    this.opening = open(signal)
    this.opening.then(
      (link) => this.#onOpened(link),
      () => this.close('did not start'),
    )
    // The next process waits for the end of this one, which must therefore begin at once.
    const release = (): Promise<void> => this.link?.release() ?? this.opening.then((link) => link.release())
    this.released = new Promise((done) => signal.addEventListener('abort', () => done(Promise.allSettled([release()]))))
  }

  get state(): SessionState {
    return this.#state
  }

  get isOpen(): boolean {
    return this.#state.phase === 'open'
  }

  /** Aborts when the session ends. */
  get signal(): AbortSignal {
    return this.#ending.signal
  }

  on(event: SessionEvent): void {
    const before = this.#state
    this.#state = stepSession(before, event, this.#clock.monotonicMs())
    if (this.#state.phase === before.phase) return
    this.isBroken ||= event.kind === 'server_ended'
    this.#cancelTimer()
    this.#onPhase(before)
    if (this.#state.phase === 'ended')
      this.#ending.abort(new Error('cause' in event ? event.cause : this.#state.end?.cause))
  }

  close(cause: string): Promise<unknown> {
    this.on({ kind: 'closed', cause })
    return this.released
  }

  #onOpened(link: Link): void {
    this.link = link
    const { ended } = link.channel
    const onEnd = (): void => this.on({ kind: 'server_ended', cause: reasonOf(ended.reason) })
    if (ended.aborted) onEnd()
    else ended.addEventListener('abort', onEnd, { signal: this.signal })
  }

  #watchIdle(): void {
    const leftMs = this.#state.usedMs + IDLE_MS - this.#clock.monotonicMs()
    this.#cancelTimer = this.#clock.schedule(leftMs > 0 ? leftMs : IDLE_MS, () => {
      this.on({ kind: 'time_passed' })
      if (this.isOpen) this.#watchIdle()
    })
  }
}
