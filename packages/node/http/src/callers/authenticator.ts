/** Turns the token of a request into a principal, and reports when that token ends. */

import type { IncomingMessage } from 'node:http'
import { ANONYMOUS, allows, type Clock, type Principal, writesFor } from '@rollcall/core'
import { type Failure, fail, type Result, withoutTeamKey } from '@rollcall/protocol'
import { URL_TOKEN_HEADER } from './url-token.ts'

/** One kind of tokens. */
export interface TokenSource {
  /**
   * Returns undefined for a token of another kind. Never throws. It is called for each request, and returns one object per
   * token as long as it can: streams are checked once per object.
   */
  check(token: string): Result<Principal> | Promise<Result<Principal>> | undefined
}

/** Failure of a token that no source recognizes. */
export const UNKNOWN_TOKEN = fail(
  'unauthenticated',
  'invalid token: it is mistyped, revoked, or of another node or cluster',
)

/** Claude Code sends the placeholder of its entry as it is, if the variable is not set. */
const PLACEHOLDER = /^\$\{[\w:-]+\}$/
const UNSET_VARIABLE = fail(
  'unauthenticated',
  'invalid token: the client sent the name of an environment variable instead of its value. Set the variable, and restart the client',
)

const RECHECK_MS = 1_000

/** Gets the reason for which the token is now refused, if it is. */
type OnEnd = (rejection?: Failure) => void

/** Returns the token that a request has for the node. Zynd's clients send signatures in the same header. */
export const tokenOf = ({ headers }: Pick<IncomingMessage, 'headers'>): string | undefined => {
  const inUrl = headers[URL_TOKEN_HEADER]
  if (typeof inUrl === 'string' && inUrl !== '') return inUrl
  const bearer = headers.authorization && /^Bearer +(\S+)$/i.exec(headers.authorization)?.[1]
  if (bearer && !bearer.startsWith('ed25519:')) return bearer
  const consul = headers['x-consul-token']
  return typeof consul === 'string' && consul !== '' ? consul : undefined
}

export class Authenticator {
  readonly #sources: readonly TokenSource[]
  readonly #clock: Clock
  readonly #tokens = new WeakMap<Principal, string>()
  /** By token: the listeners, each with the principal that was admitted. */
  readonly #watched = new Map<string, Map<OnEnd, Principal>>()
  #cancelTimer: (() => void) | undefined

  constructor(init: { readonly sources: readonly TokenSource[]; readonly clock: Clock }) {
    this.#sources = init.sources
    this.#clock = init.clock
  }

  principalOf(request: Pick<IncomingMessage, 'headers'>): Principal | Promise<Principal> {
    const token = tokenOf(request)
    return token === undefined ? ANONYMOUS : this.holderOf(token)
  }

  /** Returns the principal of a token, with a `rejection` if the token is invalid. */
  holderOf(text: string): Principal | Promise<Principal> {
    // Programs of others, such as Prometheus, send all that `rollcall team token` has printed.
    const token = withoutTeamKey(text)
    for (const source of this.#sources) {
      const checked = source.check(token)
      if (checked instanceof Promise) return checked.then((result) => this.#principal(token, result))
      if (checked !== undefined) return this.#principal(token, checked)
    }
    return this.#principal(token, PLACEHOLDER.test(token) ? UNSET_VARIABLE : UNKNOWN_TOKEN)
  }

  /**
   * Calls `onEnd` once, about a second after the token of the principal was revoked or expired. Returns a function that
   * cancels this. A principal without a valid token never ends.
   */
  watch(principal: Principal, onEnd: OnEnd): () => void {
    const token = this.#tokens.get(principal)
    if (token === undefined) return () => {}
    const listeners = this.#watched.get(token) ?? new Map<OnEnd, Principal>()
    let waiting: OnEnd | undefined = onEnd
    const listener: OnEnd = (rejection) => waiting?.(rejection)
    this.#watched.set(token, listeners.set(listener, principal))
    this.#cancelTimer ??= this.#clock.schedule(RECHECK_MS, () => this.#recheck())
    return () => {
      // A map keeps what it once had until the next full garbage collection, and `onEnd` holds a whole call (decision 014).
      waiting = undefined
      if (listeners.delete(listener) && listeners.size === 0) this.#watched.delete(token)
      if (this.#watched.size > 0) return
      this.#cancelTimer?.()
      this.#cancelTimer = undefined
    }
  }

  /** For work that ends by itself. A login may expire every few minutes, and its client then has a new token. */
  watchRevocation(principal: Principal, onEnd: OnEnd): () => void {
    const { expiresAtMs = Number.POSITIVE_INFINITY } = principal
    return this.watch(principal, (rejection) => expiresAtMs > this.#clock.wallMs() && onEnd(rejection))
  }

  /** Call it after a change of the policy. It also ends what a login has begun with a scope or a team that it no longer has. */
  onGrantsChanged(): void {
    for (const token of this.#watched.keys()) void this.#endIfInvalid(token, hasLostRights)
  }

  #principal(token: string, checked: Result<Principal>): Principal {
    if (!checked.ok) return { ...ANONYMOUS, rejection: checked }
    this.#tokens.set(checked.value, token)
    return checked.value
  }

  #recheck(): void {
    this.#cancelTimer = this.#watched.size > 0 ? this.#clock.schedule(RECHECK_MS, () => this.#recheck()) : undefined
    for (const token of this.#watched.keys()) void this.#endIfInvalid(token)
  }

  async #endIfInvalid(token: string, isWeaker?: typeof hasLostRights): Promise<void> {
    const now = await this.holderOf(token)
    const isValid = now.rejection === undefined && (now.expiresAtMs ?? Number.POSITIVE_INFINITY) > this.#clock.wallMs()
    const listeners = this.#watched.get(token)
    if (listeners === undefined || (isValid && isWeaker === undefined)) return
    const ended = [...listeners].flatMap(([listener, before]) => (!isValid || isWeaker?.(before, now) ? listener : []))
    for (const listener of ended) listeners.delete(listener)
    if (listeners.size === 0) this.#watched.delete(token)
    for (const listener of ended) listener(now.rejection)
  }
}

const hasLostRights = (before: Principal, now: Principal): boolean =>
  before.scopes.some((scope) => !allows(now, scope)) ||
  before.teams.some((team) => !now.teams.includes(team) || (writesFor(before, team) && !writesFor(now, team)))
