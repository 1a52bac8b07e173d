/**
 * Runs `rollcall run`: registers the entity, sends heartbeats and stops cleanly.
 *
 *     registering ──► sending ──► ended by a signal (0), by the wrapped command (its exit code), or by a node (3, 4)
 *
 * In every case an active entity sends a goodbye and the wrapped command is stopped.
 */
import type { EndpointCheck, HeartbeatSession, StopReason } from '@rollcall/client'
import { EXIT } from '../program/failure.ts'
import { onStopSignal } from '../program/signals.ts'
import type { Child } from './child.ts'
import { ensureRegistered, type Registration } from './ensure-registered.ts'

export interface AgentInit {
  readonly registration: Omit<Registration, 'signal'>
  /** Creates the session. Called once the entity is registered. */
  readonly makeSession: () => HeartbeatSession
  /** Creates the check of the endpoint, if there is one. Heartbeats are sent only while it succeeds. */
  readonly makeCheck?: (onChange: (isUp: boolean, detail: string) => void) => EndpointCheck
  readonly child: Child | undefined
  readonly say: (line: string) => void
  readonly printError: (line: string) => void
}

type End = { readonly exit: number } | { readonly reason: StopReason }

export class Agent {
  readonly #init: AgentInit
  readonly #stop = new AbortController()
  #session: HeartbeatSession | undefined
  #check: EndpointCheck | undefined
  #isRegistering = false

  constructor(init: AgentInit) {
    this.#init = init
  }

  /** Resolves with the exit code. @throws the errors of `ensureRegistered`. */
  async run(): Promise<number> {
    const { child, printError } = this.#init
    const release = onStopSignal((signal) => (child === undefined ? this.#stop.abort() : child.forward(signal)))
    try {
      const end = await Promise.race([
        this.#sendHeartbeats(),
        this.#stopped(),
        ...(child === undefined ? [] : [exitOf(child)]),
      ])
      if ('exit' in end) return end.exit
      const { code, message, closeCode } = end.reason
      printError(`rollcall: ${code}: ${message} (close code ${closeCode})`)
      return code === 'deregistered' ? EXIT.notFound : EXIT.rejected
    } finally {
      this.#stop.abort()
      this.#check?.stop()
      await this.#session?.stop({ goodbye: true })
      await child?.stop()
      release()
    }
  }

  #stopped(): Promise<End> {
    return new Promise((resolve) => {
      this.#stop.signal.addEventListener('abort', () => resolve({ exit: EXIT.ok }))
    })
  }

  /** Rejects if registration fails. Resolves if a node ends the session for good. Otherwise stays pending. */
  async #sendHeartbeats(): Promise<End> {
    const { registration, makeCheck, say } = this.#init
    const outcome = await ensureRegistered({ ...registration, signal: this.#stop.signal })
    if (outcome === undefined) return new Promise<End>(() => undefined)
    if (outcome !== 'unchanged') say(`${outcome} ${registration.fields.name ?? ''} as ${registration.id}`)
    return new Promise<End>((resolve, reject) => {
      const start = (): void => this.#startSession(resolve, reject)
      if (makeCheck === undefined) return start()
      this.#check = makeCheck((isUp, detail) => {
        say(isUp ? 'the endpoint answers' : `no heartbeats until the endpoint answers: ${detail}`)
        if (isUp) start()
        else void this.#session?.stop({ goodbye: true })
      })
      this.#check.start()
    })
  }

  #startSession(resolve: (end: End) => void, reject: (error: unknown) => void): void {
    const session = this.#init.makeSession()
    this.#session = session
    session.on('error', ({ code }) => {
      if (code === 'entity_not_found') this.#reregister().catch(reject)
    })
    void session.stopped.then((reason) => {
      if (reason !== undefined) resolve({ reason })
    })
    session.start()
  }

  /** Registers again after the registry lost the record, for example with a new disk. */
  async #reregister(): Promise<void> {
    const { registration, say } = this.#init
    if (this.#isRegistering || registration.fields.name === undefined) return
    this.#isRegistering = true
    try {
      const outcome = await ensureRegistered({ ...registration, signal: this.#stop.signal })
      if (outcome === 'registered') say(`registered ${registration.fields.name} as ${registration.id} again`)
    } finally {
      this.#isRegistering = false
    }
  }
}

const exitOf = async (child: Child): Promise<End> => ({ exit: await child.ended })
