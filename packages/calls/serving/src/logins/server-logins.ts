/** The credentials for the server of one entry: whose counts for a request, and how its tokens stay fresh. */
import { type Clock, reasonOf } from '@rollcall/client'
import type { LoginKind, LoginState, NotRun } from '@rollcall/protocol'
import { below, hideSecrets, Refused } from '@rollcall/upstream'
import { LruMap } from '@rollcall/utils'
import { noLogin, offline } from '../failures.ts'
import type { ServedTarget } from '../types.ts'
import type { Credential, Saved } from './credential.ts'
import type { Grant, Server } from './oauth.ts'
import { hashOf, type LoginStore } from './store.ts'

export interface ServerLoginsInit {
  /** Undefined for a watcher without a folder, whose targets have no logins. */
  readonly store: LoginStore | undefined
  readonly clock: Clock
  target(): ServedTarget
  /** The path that the address of the target lacks. */
  path(): string | undefined
  /** The credential with which the tools are read may be another one now. */
  onReaderChange(): void
}

/** So that a token does not expire on its way to the server. */
const AHEAD_MS = 30_000
/** The time of the last call is saved no more often, because that takes a write to the disk. */
const USE_MS = 3_600_000

/** After any other refusal the login is kept, because its cause may be a wrong secret of the client, or a firewall. */
const FINAL_CODES: readonly string[] = ['invalid_grant', 'invalid_scope', 'bad_refresh_token', 'invalid_refresh_token']
const CLIENT_CODES: readonly string[] = ['invalid_client', 'unauthorized_client']
const FORGOTTEN_MAX = 100
const NO_REFRESH_TOKEN =
  "its provider gave no refresh token. The service's team may get one with offline_access in scopes"

const hashes = new WeakMap<ServedTarget, Pick<Saved, 'service' | 'server'>>()

const hashesOf = (target: ServedTarget): Pick<Saved, 'service' | 'server'> => {
  const { team, name, id, address, command, callable } = target
  const known = hashes.get(target) ?? {
    service: hashOf(team, name, id),
    server: hashOf(address, command, callable?.login),
  }
  hashes.set(target, known)
  return known
}

export class ServerLogins {
  readonly #init: ServerLoginsInit
  readonly #forgottenClients = new LruMap<string, true>(FORGOTTEN_MAX)

  constructor(init: ServerLoginsInit) {
    this.#init = init
  }

  get target(): ServedTarget {
    return this.#init.target()
  }

  get kind(): LoginKind | undefined {
    return this.target.callable?.login
  }

  /** Name this service and its present server in the store. */
  get hashes(): Pick<Saved, 'service' | 'server'> {
    return hashesOf(this.target)
  }

  get server(): Server {
    const { target } = this
    const [{ address = '', fields }, path] = [target, this.#init.path()]
    const whole = (url: string): string => (path === undefined ? url : below(url, path))
    return { ...target, address: whole(address), listedUrl: fields.entity_url && whole(fields.entity_url) }
  }

  get all(): readonly Credential[] {
    return [...(this.#init.store?.of(this.hashes.service).values() ?? [])]
  }

  /** Also returns one that was given for another server. It must not be sent. */
  heldFor(caller: string): Credential | undefined {
    return this.#init.store?.of(this.hashes.service).get(this.#holder(caller))
  }

  usableFor(caller: string): Credential | undefined {
    const held = this.heldFor(caller)
    return this.stateOf(held) === 'outdated' ? undefined : held
  }

  stateOf(credential: Credential | undefined): LoginState {
    if (credential === undefined) return 'none'
    if (credential.saved.server !== this.hashes.server) return 'outdated'
    return credential.isRefused ? 'refused' : 'connected'
  }

  /** Returns the credential with which the tools are read: the newest of a member of the team, and one that works if there is any. */
  reader(): Credential | undefined {
    return this.readers()[0]
  }

  /** Returns those of all members of the team, the best first. */
  readers(): readonly Credential[] {
    return this.all
      .filter((one) => one.saved.isOfMember && this.stateOf(one) !== 'outdated')
      .sort((a, b) => Number(a.isRefused) - Number(b.isRefused) || b.saved.connectedAtMs - a.saved.connectedAtMs)
  }

  /** Returns true if the provider no longer knows a client that has registered itself. */
  isForgotten(clientId: string): boolean {
    return this.#forgottenClients.peek(clientId) === true
  }

  /** Says why a caller has no usable credential. The node adds the link. */
  missing(caller: string): NotRun {
    const what = this.kind === 'key' ? 'key' : 'login'
    const whose = this.kind === 'shared' ? `the ${what} of its team` : `your ${what}`
    const cause =
      this.heldFor(caller) === undefined
        ? this.#init.store?.causeOfEnd(this.hashes.service, this.#holder(caller))
        : 'it was given for another address or command than the server has now'
    if (cause !== undefined) return noLogin(`${whose} no longer counts: ${cause}`)
    const first = { each: 'you have not connected your account', key: 'you have not entered your key' }
    return noLogin(this.kind === 'each' || this.kind === 'key' ? first[this.kind] : 'its team has not logged in')
  }

  /** Notes a call. @param isOfMember its caller belongs to the team of the service now. */
  onUse(credential: Credential, isOfMember: boolean): void {
    const [{ saved }, usedAtMs] = [credential, this.#init.clock.wallMs()]
    const hasChanged = !saved.isShared && saved.isOfMember !== isOfMember
    if (!hasChanged && usedAtMs - saved.usedAtMs < USE_MS) return
    void this.#init.store?.update(credential, { usedAtMs, ...(hasChanged && { isOfMember }) })
    if (hasChanged && isOfMember) this.#init.onReaderChange()
  }

  setRefused(credential: Credential, isRefused: boolean): void {
    if (credential.isRefused === isRefused) return
    credential.isRefused = isRefused
    if (credential.saved.isOfMember) this.#init.onReaderChange()
  }

  /**
   * Returns an access token. Many providers end a grant whose refresh token they see twice, so one renewal runs at a time, and
   * its tokens are saved before anybody uses them.
   * @param refused the token that the server has just refused. @throws Refused
   */
  async tokenOf(credential: Credential, refused?: string): Promise<string> {
    const grant = credential.saved.grant as Grant
    const { issuedAtMs, expiresAtMs = Number.POSITIVE_INFINITY, accessToken, refreshToken } = grant
    const leftMs = accessToken === refused ? 0 : expiresAtMs - this.#init.clock.wallMs()
    const aheadMs = refreshToken === undefined ? 0 : Math.min(AHEAD_MS, (expiresAtMs - issuedAtMs) / 3)
    if (credential.renewal === undefined && leftMs > aheadMs) return accessToken
    if (credential.renewal === undefined) {
      credential.renewal = this.#renew(credential, grant).finally(() => {
        credential.renewal = undefined
      })
      this.#init.store?.keepAlive(credential.renewal)
    }
    try {
      await credential.renewal
    } catch (error) {
      // A renewal that may succeed later does not stop a token that is still valid.
      const isKept = this.heldFor(credential.saved.caller) === credential
      if (isKept && accessToken !== refused && expiresAtMs > this.#init.clock.wallMs()) return accessToken
      if (isKept && error instanceof Refused && error.failure.code === 'login_required')
        this.setRefused(credential, true)
      throw error
    }
    return (credential.saved.grant as Grant).accessToken
  }

  async #renew(credential: Credential, grant: Grant): Promise<void> {
    const { store, clock, onReaderChange } = this.#init
    const { OAuthFault, renewOAuth } = await import('./oauth.ts')
    try {
      if (grant.refreshToken === undefined) throw new OAuthFault(NO_REFRESH_TOKEN, 'invalid_grant')
      const renewed = await renewOAuth(this.server, grant, clock.wallMs())
      credential.formerToken = grant.accessToken
      await store?.update(credential, { grant: renewed })
    } catch (error) {
      const reason = hideSecrets(reasonOf(error), credential.secrets)
      const refusal = error instanceof OAuthFault ? error.refusal : undefined
      if (refusal === undefined) throw new Refused(offline(`the login cannot be renewed now: ${reason}`))
      const { client_id: id } = grant.client
      const isForgotten = CLIENT_CODES.includes(refusal) && id !== this.target.oauth?.client?.client_id
      if (isForgotten) this.#forgottenClients.set(id, true)
      // Without it, calls would go on without an account, and might succeed with less than their callers expect.
      const isKept = this.target.oauth?.isOptional === true
      if (isKept || (!isForgotten && !FINAL_CODES.includes(refusal)))
        throw new Refused(noLogin(`the login cannot be renewed: ${reason}`))
      await store?.delete(credential, `it has expired, and ${reason}`)
      if (credential.saved.isOfMember) onReaderChange()
      throw new Refused(this.missing(credential.saved.caller))
    }
  }

  #holder(caller: string): string {
    return this.kind === 'shared' ? '' : caller
  }
}
