/** Keeps the keys of one issuer current. The last known keys stay in use for as long as the issuer does not answer. */
import type { Clock, Log } from '@rollcall/core'
import type { JSONWebKeySet, JWTVerifyGetKey } from 'jose'
import { type Endpoints, readDocuments } from './documents.ts'
import type { IssuerSettings } from './settings.ts'

/** Longest time for which a withdrawn key still works. */
export const REFRESH_MS = 5 * 60_000
/** Shortest time between two requests. Anyone can send tokens with unknown keys. */
const RETRY_MS = 10_000
const TIMEOUT_MS = 5_000

export class Issuer {
  /** Only its audiences ever change. */
  settings: IssuerSettings
  readonly #clock: Clock
  readonly #log: Log
  #keys: { readonly text: string; readonly find: JWTVerifyGetKey } | undefined
  #endpoints: Endpoints | undefined
  #problem: string | undefined
  #loading: { readonly done: Promise<void>; readonly abort: AbortController } | undefined
  #askedMs = Number.NEGATIVE_INFINITY
  #cancelTimer: (() => void) | undefined
  #isStopped = false

  constructor(settings: IssuerSettings, { clock, log }: { readonly clock: Clock; readonly log: Log }) {
    this.settings = settings
    this.#clock = clock
    this.#log = log
    void this.#load()
  }

  /** The same function until the keys change. Undefined until the issuer has answered once. */
  get keys(): JWTVerifyGetKey | undefined {
    return this.#keys?.find
  }

  get endpoints(): Endpoints | undefined {
    return this.#endpoints
  }

  /** Why the last attempt to load the keys has failed. */
  get problem(): string | undefined {
    return this.#problem
  }

  /** Loads the keys ahead of time, unless a caller asked for that a moment ago. Never rejects. */
  async refresh(): Promise<void> {
    if (this.#loading !== undefined) return this.#loading.done
    if (this.#clock.monotonicMs() - this.#askedMs < RETRY_MS) return
    this.#askedMs = this.#clock.monotonicMs()
    return this.#load()
  }

  stop(): void {
    this.#isStopped = true
    this.#cancelTimer?.()
    this.#loading?.abort.abort()
  }

  async #load(): Promise<void> {
    if (this.#isStopped) return
    this.#cancelTimer?.()
    const abort = new AbortController()
    const cancelTimeout = this.#clock.schedule(TIMEOUT_MS, () => abort.abort())
    const done = this.#read(abort.signal).then((problem) => {
      cancelTimeout()
      this.#loading = undefined
      if (this.#isStopped) return
      this.#report(problem)
      this.#cancelTimer = this.#clock.schedule(problem === undefined ? REFRESH_MS : RETRY_MS, () => void this.#load())
    })
    this.#loading = { done, abort }
    return done
  }

  /** Returns the cause of a failure. */
  async #read(signal: AbortSignal): Promise<string | undefined> {
    try {
      const { keySet, endpoints } = await readDocuments(this.settings, signal)
      if (!Array.isArray(keySet.keys) || keySet.keys.length === 0) return 'expected a JSON Web Key Set with keys'
      const { createLocalJWKSet } = await import('jose')
      const text = JSON.stringify(keySet)
      if (text !== this.#keys?.text)
        this.#keys = { text, find: createLocalJWKSet({ keys: keySet.keys } as JSONWebKeySet) }
      this.#endpoints = endpoints
      return undefined
    } catch (error) {
      return error instanceof Error ? error.message : String(error)
    }
  }

  #report(problem: string | undefined): void {
    if (problem === this.#problem) return
    this.#problem = problem
    const { issuer } = this.settings
    const effect = this.#keys === undefined ? 'rejecting its tokens' : 'using the known keys'
    if (problem === undefined) this.#log.info('keys of issuer loaded', { issuer })
    else this.#log.warn(`keys of issuer not loaded; retrying, ${effect}`, { issuer, reason: problem })
  }
}
