/** The steps with which a person connects an account or a key at one entry, and ends that again (R15). */
import { randomBytes } from 'node:crypto'
import { type Clock, reasonOf } from '@rollcall/client'
import {
  type Failure,
  fail,
  type JsonObject,
  LOGIN_LIMITS,
  type LoginRequest,
  ok,
  type ProviderAnswer,
  type Result,
} from '@rollcall/protocol'
import { hideSecrets } from '@rollcall/upstream'
import { LruMap } from '@rollcall/utils'
import { hasCallerSecret } from '../logins/caller-values.ts'
import type { Saved } from '../logins/credential.ts'
import type { Begun, Client, Provider } from '../logins/oauth.ts'
import type { ServerLogins } from '../logins/server-logins.ts'
import type { LoginStore } from '../logins/store.ts'
import type { CalledServer } from '../sessions/called-server.ts'
import { isKeyRefused } from './key-trial.ts'
import { keyIn } from './pasted-key.ts'

export interface ConnectingInit {
  readonly instance: string
  readonly logins: ServerLogins
  readonly store: LoginStore
  readonly clock: Clock
  server(): CalledServer
  onConnected(saved: Saved): void
}

interface Attempt {
  readonly state: string
  readonly begun: Begun
  readonly server: string
  readonly atMs: number
}

const ATTEMPT_MINUTES = 15
/** Of credentials, and of logins that have begun. */
const PEOPLE_MAX = 100_000
const ATTEMPTS_MAX = 1_000
/** Providers limit the number of clients that register themselves, so nobody may cause one with each request. */
const REGISTER_GAP_MS = 60_000

const NOT_BEGUN = fail(
  'forbidden',
  `this answer belongs to no login that you have begun: it is another caller's, was used already, or is older than ${ATTEMPT_MINUTES} minutes. Nothing was connected; begin again`,
)
const WRONG_KEY = fail(
  'validation_failed',
  'its server has refused this key, so it was not saved. Check the key, and enter it again',
)
const MOVED = fail('agent_error', 'its address has changed during the login; begin again')
const ONLY_MEMBERS = fail('forbidden', 'only a member of its team can change the login that all callers share')

export class Connecting {
  readonly #init: ConnectingInit
  /** By caller, so that no caller can push out those of the others. */
  readonly #attempts = new LruMap<string, Attempt>(ATTEMPTS_MAX)
  #registered: (Pick<Begun, 'client' | 'redirectUri'> & { readonly atMs: number }) | undefined

  constructor(init: ConnectingInit) {
    this.#init = init
  }

  /** @param isOfMember the caller belongs to the team of the service. */
  async answer(request: LoginRequest, isOfMember: boolean): Promise<Result<JsonObject>> {
    const { logins } = this.#init
    const { kind } = logins
    if (kind === undefined) return fail('validation_failed', 'it no longer asks for a login')
    if (request.step === 'show') return this.#shown(request)
    if (kind === 'shared' && !isOfMember) return ONLY_MEMBERS
    if (request.step === 'end') return this.#end(request)
    if ((request.step === 'key') !== (kind === 'key'))
      return fail(
        'validation_failed',
        kind === 'key' ? 'it needs a key, and none was given' : 'it takes no key, but a login by OAuth',
      )
    if (request.step === 'key') return this.#enter(request, isOfMember, keyIn(request.key, logins.target.forCallers))
    try {
      if (request.step === 'begin') return await this.#begin(request.caller, request.redirectUri)
      return request.step === 'finish' ? await this.#finish(request, isOfMember) : NOT_BEGUN
    } catch (error) {
      const secrets = [logins.target.oauth?.client?.client_secret, request.step === 'finish' ? request.code : '']
      return fail(
        'agent_error',
        `the login has failed: ${hideSecrets(
          reasonOf(error),
          secrets.flatMap((one) => one || []),
        )}`,
      )
    }
  }

  #shown({ caller }: LoginRequest): Result<JsonObject> {
    const { logins } = this.#init
    const held = logins.heldFor(caller)
    if (held === undefined) return ok({ state: 'none' })
    const { connectedAtMs, isShared, callerName, caller: by } = held.saved
    const connected_at = new Date(connectedAtMs).toISOString()
    return ok({ state: logins.stateOf(held), connected_at, ...(isShared && { connected_by: callerName || by }) })
  }

  async #end(request: LoginRequest): Promise<Result<JsonObject>> {
    const { logins, store } = this.#init
    this.#attempts.delete(request.caller)
    // The second is left from a time in which each caller had a login.
    for (const held of [logins.heldFor(request.caller), store.of(logins.hashes.service).get(request.caller)])
      if (held !== undefined) await store.end(held)
    return this.#shown(request)
  }

  async #enter(request: LoginRequest, isOfMember: boolean, key: string): Promise<Result<JsonObject>> {
    const { logins, server } = this.#init
    const problem = this.#keyProblem(key)
    if (problem !== undefined) return problem
    const saved = this.#savedOf(request, isOfMember, { key })
    if (await isKeyRefused(server(), logins, request, saved)) return WRONG_KEY
    return saved.server === logins.hashes.server ? this.#save(request, saved) : MOVED
  }

  #keyProblem(key: string): Failure | undefined {
    const isHeader = Object.values(this.#init.logins.target.forCallers?.headers ?? {}).some(hasCallerSecret)
    const isOdd = isHeader ? /[^ -~]/.test(key) : key.includes('\0')
    if (!isOdd && key !== '' && key.length <= LOGIN_LIMITS.secretCharsMax) return undefined
    return fail(
      'validation_failed',
      'invalid key: it has a line break or another character that its server cannot be sent',
    )
  }

  async #begin(caller: string, redirectUri: string): Promise<Result<JsonObject>> {
    const { instance, logins, clock } = this.#init
    const { server } = logins.hashes
    const state = `${instance.slice(-32)}.${randomBytes(32).toString('base64url')}`
    const { findProvider } = await import('../logins/oauth.ts')
    const begun = await this.prepare(await findProvider(logins.server), caller, redirectUri, state)
    this.#attempts.set(caller, { state, begun, server, atMs: clock.monotonicMs() })
    return ok({ authorization_url: begun.url })
  }

  /** Returns the terms of a login, with the client of earlier ones if that still works. @throws OAuthFault */
  async prepare(provider: Provider, caller: string, redirectUri: string, state: string): Promise<Begun> {
    const { logins, clock } = this.#init
    const held = logins.usableFor(caller)
    // More rights are asked for on top of those that the person has already given.
    const scope = held?.wantedScope && `${held.saved.grant?.scope ?? ''} ${held.wantedScope}`
    const client = this.#knownClient(caller, redirectUri)
    const { beginOAuth } = await import('../logins/oauth.ts')
    const begun = await beginOAuth(logins.server, provider, { state, redirectUri, scope, client })
    if (begun.client !== client && logins.target.oauth?.client === undefined)
      this.#registered = { client: begun.client, redirectUri, atMs: clock.monotonicMs() }
    return begun
  }

  /**
   * A provider that has forgotten a client tells that only to the browser. So whoever begins again without having finished gets a new
   * one.
   */
  #knownClient(caller: string, redirectUri: string): Client | undefined {
    const { logins, clock } = this.#init
    const isRecent = clock.monotonicMs() - (this.#registered?.atMs ?? Number.NEGATIVE_INFINITY) < REGISTER_GAP_MS
    if (this.#attempts.get(caller) !== undefined && !isRecent) return undefined
    const grants = logins.all.flatMap(({ saved }) => saved.grant ?? []).sort((a, b) => b.issuedAtMs - a.issuedAtMs)
    const { client } =
      [this.#registered, ...grants].find(
        (one) => one?.redirectUri === redirectUri && !logins.isForgotten(one.client.client_id),
      ) ?? {}
    const endMs = 1_000 * (client?.client_secret_expires_at || Number.POSITIVE_INFINITY)
    return endMs > clock.wallMs() ? client : undefined
  }

  async #finish(request: LoginRequest & ProviderAnswer, isOfMember: boolean): Promise<Result<JsonObject>> {
    const { logins, clock } = this.#init
    const attempt = this.#attempts.get(request.caller)
    if (attempt?.state !== request.state) return NOT_BEGUN
    this.#attempts.delete(request.caller)
    if (clock.monotonicMs() - attempt.atMs > ATTEMPT_MINUTES * 60_000) return NOT_BEGUN
    const { finishOAuth } = await import('../logins/oauth.ts')
    const grant = await finishOAuth(logins.server, attempt.begun, request, clock.wallMs())
    if (attempt.server !== logins.hashes.server) return MOVED
    return this.#save(request, this.#savedOf(request, isOfMember, { grant }))
  }

  #savedOf(
    { caller, callerName, endedAtMs }: LoginRequest,
    isOfMember: boolean,
    secret: Pick<Saved, 'key' | 'grant'>,
  ): Saved {
    const { logins, clock } = this.#init
    const [isShared, nowMs] = [logins.kind === 'shared', clock.wallMs()]
    const times = { endedAtMs, connectedAtMs: nowMs, usedAtMs: nowMs }
    return { format: 1, ...logins.hashes, caller, callerName, isShared, isOfMember, ...times, ...secret }
  }

  async #save(request: LoginRequest, saved: Saved): Promise<Result<JsonObject>> {
    const { logins, store, onConnected } = this.#init
    if (logins.heldFor(request.caller) === undefined && store.of(logins.hashes.service).size >= PEOPLE_MAX)
      return fail('rate_limited', `its watcher already holds the logins of ${PEOPLE_MAX} callers`)
    try {
      await store.add(saved)
    } catch (error) {
      const cause = (error as NodeJS.ErrnoException).code ?? 'an unknown error'
      return fail(
        'agent_error',
        `its watcher cannot write to the folder of its key (${cause}), so nothing was connected. Tell its team`,
      )
    }
    onConnected(saved)
    return this.#shown(request)
  }
}
