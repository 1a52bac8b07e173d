/** What the server gets for one caller: the values that its owner has asked for, and the credential that counts for that caller. */
import { asksForLogin } from '@rollcall/client'
import { mayHaveRun, type NotRun } from '@rollcall/protocol'
import type { Identity, ResponseHead } from '@rollcall/upstream'
import { type HeaderMap, headerSecrets, isNoWord, Refused } from '@rollcall/upstream'
import { IN_PART } from '../failures.ts'
import type { ForCallers } from '../types.ts'
import { type Caller, envFor, fixedPartsOf, headersFor, valuesOf, WATCHER } from './caller-values.ts'
import type { Credential } from './credential.ts'
import type { ServerLogins } from './server-logins.ts'

const NOTHING: ForCallers = { headers: {}, env: {} }

/** Returns true if requests to the server of this entry depend on who makes them. */
export const dependsOnCaller = ({ target, kind }: ServerLogins): boolean => (target.forCallers ?? kind) !== undefined

export class Access implements Identity {
  protected readonly logins: ServerLogins
  readonly #caller: Caller
  readonly #values: ReturnType<typeof valuesOf>
  readonly #forCallers: ForCallers
  /** A session keeps its access, and must not take along a credential that was given for the entry's next server. */
  readonly #server: string
  /** The server may repeat one of these after it was deleted or replaced. */
  readonly #sent = new Set<Credential>()
  readonly #first: Credential | undefined

  /** @param followsLogins also uses a credential that the caller connects later, because the task of an agent outlives a login. */
  constructor(logins: ServerLogins, caller: Caller, followsLogins = false) {
    this.#first = followsLogins ? undefined : logins.usableFor(caller.caller)
    this.logins = logins
    this.#caller = caller
    this.#values = valuesOf(caller)
    this.#forCallers = logins.target.forCallers ?? NOTHING
    this.#server = logins.hashes.server
  }

  /** A session that drains after a new login finishes its calls as the old account. Once the person has disconnected, it has none. */
  get credential(): Credential | undefined {
    const latest = this.logins.hashes.server === this.#server ? this.logins.usableFor(this.#caller.caller) : undefined
    return latest && (this.#first ?? latest)
  }

  /** Returns why no request may be sent. */
  get refusal(): NotRun | undefined {
    const [{ logins }, { caller }] = [this, this.#caller]
    const needsNone = logins.kind === undefined || (logins.target.oauth?.isOptional && !logins.heldFor(caller))
    return needsNone || this.credential ? undefined : logins.missing(caller)
  }

  /** Differs if a session that has begun with the other access must end. */
  get callerValues(): string | undefined {
    if (this.#forCallers === NOTHING) return undefined
    const values = [this.callerHeaders, envFor(this.#forCallers, this.#values)]
    return JSON.stringify([values, this.#caller.teams.toSorted()])
  }

  get env(): HeaderMap {
    return envFor(this.#forCallers, { ...this.#values, secret: this.#take()?.saved.key })
  }

  /** For a request in a session that all callers share. */
  get callerHeaders(): HeaderMap {
    return headersFor(this.#forCallers, this.#values)
  }

  get secrets(): readonly string[] {
    const owners = headerSecrets(fixedPartsOf(this.#forCallers)).filter(isNoWord)
    return [...[this.credential, ...this.#sent].flatMap((one) => one?.secrets ?? []), ...owners]
  }

  /** @throws Refused */
  async headers(): Promise<HeaderMap> {
    const [credential, { refusal }] = [this.#take(), this]
    if (refusal !== undefined) throw new Refused(refusal)
    const headers = headersFor(this.#forCallers, { ...this.#values, secret: credential?.saved.key })
    if (credential?.saved.grant === undefined) return headers
    return { ...headers, authorization: `Bearer ${await this.logins.tokenOf(credential)}` }
  }

  /** @throws Refused */
  async onAnswer(response: ResponseHead, sent: HeaderMap, isRepeat: boolean): Promise<boolean> {
    const { status, ok } = response
    const { credential, logins } = this
    if (credential === undefined && status === 401 && logins.target.oauth?.isOptional)
      throw new Refused(mayHaveRun('login_required', logins.missing(this.#caller.caller).message))
    if (credential === undefined) return false
    if (ok) this.onVerdict(credential, false)
    if (!asksForLogin(status)) return false
    const { grant, isShared } = credential.saved
    const challenge = response.headers.get('www-authenticate')
    const whose = isShared ? 'the login of its team' : grant === undefined ? 'your key' : 'your login'
    if (status === 403) {
      if (grant === undefined || !challenge?.includes('insufficient_scope'))
        throw new Refused(mayHaveRun('forbidden', `its server does not allow this to ${whose} (HTTP 403)${IN_PART}`))
      credential.wantedScope = /\bscope=(?:"([^"]{1,2000})"|([^\s,]{1,2000}))/.exec(challenge)?.slice(1).join('')
      throw new Refused(mayHaveRun('login_required', `its server wants more rights than ${whose} has`))
    }
    const refusal = mayHaveRun(
      'login_required',
      `its server has refused ${whose} (HTTP 401)${challenge === null ? IN_PART : ''}`,
    )
    if (grant?.refreshToken !== undefined && !isRepeat) {
      await logins.tokenOf(credential, sent.authorization?.replace('Bearer ', '')).catch((error: unknown) => {
        throw challenge === null && error instanceof Refused ? new Refused(refusal) : error
      })
      if (challenge !== null) return true
    }
    this.onVerdict(credential, true)
    throw new Refused(refusal)
  }

  #take(): Credential | undefined {
    const { credential } = this
    if (credential !== undefined) this.#sent.add(credential)
    return credential
  }

  protected onVerdict(credential: Credential, isRefused: boolean): void {
    this.logins.setRefused(credential, isRefused)
  }
}

/** For checks and readings. To them, a server that asks for a login is alive, so nothing is thrown. */
export class WatcherAccess extends Access {
  wasRefused = false
  readonly #credential: Credential | undefined

  /** @param credential that of a member of the team. Checks have none, so that they cost nobody's rate limit. */
  constructor(logins: ServerLogins, credential?: Credential) {
    super(logins, WATCHER)
    this.#credential = credential
  }

  override get credential(): Credential | undefined {
    const own = this.#credential
    return own !== undefined && this.logins.heldFor(own.saved.caller) === own ? own : undefined
  }

  override get refusal(): undefined {
    return undefined
  }

  /** A server may take the greeting and refuse the list. Only the whole reading counts, because each change leads to another. */
  protected override onVerdict(_: Credential, isRefused: boolean): void {
    this.wasRefused ||= isRefused
  }

  override headers(): Promise<HeaderMap> {
    return super
      .headers()
      .catch((error: unknown) => (error instanceof Refused ? this.callerHeaders : Promise.reject(error)))
  }

  override onAnswer(response: ResponseHead, sent: HeaderMap, isRepeat: boolean): Promise<boolean> {
    return super
      .onAnswer(response, sent, isRepeat)
      .catch((error: unknown) => (error instanceof Refused ? false : Promise.reject(error)))
  }
}
