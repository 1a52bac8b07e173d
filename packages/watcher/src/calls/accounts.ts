/** Joins the calls of one entry with the accounts of its callers: who may go on, and whose sessions end when an account changes. */
import { type Clock, pause, systemClock } from '@rollcall/client'
import { type DeveloperId, fail, type JsonObject, type LoginRequest, type Result } from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'
import { Access, dependsOnCaller } from '../logins/access.ts'
import { type Caller, WATCHER } from '../logins/caller-values.ts'
import { Connecting } from '../logins/connecting.ts'
import type { Saved } from '../logins/credential.ts'
import type { ServerLogins } from '../logins/server-logins.ts'
import type { LoginStore } from '../logins/store.ts'
import type { Seats } from './seats.ts'

export interface AccountsInit {
  readonly instance: string
  readonly team: DeveloperId
  readonly logins: ServerLogins
  readonly store: LoginStore | undefined
  readonly clock: Clock
  seats(): Seats | undefined
  /** The credential with which the tools are read may be another one now. */
  onReaderChange(): void
}

/** Above the number of sessions. A caller who is forgotten here counts as changed. */
const CALLERS_MAX = 10_000
/** A server that hangs must not keep a credential from being deleted. */
const GOODBYE_MS = 1_000

export class Accounts {
  readonly #init: AccountsInit
  readonly #stamps = new LruMap<string, string>(CALLERS_MAX)
  readonly #stopListening: (() => void) | undefined
  #connecting: Connecting | undefined

  constructor(init: AccountsInit) {
    this.#init = init
    this.#stopListening = init.store?.beforeEnd(init.logins.hashes.service, async ({ saved }) => {
      const ended = new AbortController()
      void this.#endSessions(saved).then(() => ended.abort())
      await pause(systemClock, GOODBYE_MS, ended.signal)
      // The reading begins after the store has deleted it.
      if (saved.isOfMember) setImmediate(init.onReaderChange)
    })
  }

  stop(): void {
    this.#stopListening?.()
  }

  isMember({ teams }: Caller): boolean {
    return teams.includes(this.#init.team)
  }

  /** For the session that all callers share. */
  get common(): Access | undefined {
    return dependsOnCaller(this.#init.logins) ? new Access(this.#init.logins, WATCHER) : undefined
  }

  /** Returns undefined if the server gets the same for all callers. */
  accessOf(request: Caller): Access | undefined {
    const { logins, seats } = this.#init
    if (!dependsOnCaller(logins)) return undefined
    const { caller, callerName, teams } = request
    const access = new Access(logins, { caller, callerName, teams })
    const { stamp, credential } = access
    // A server may have decided at the start of a session what its caller may do.
    if (logins.target.forCallers !== undefined && this.#stamps.get(caller) !== stamp)
      void seats()?.endAllOf(caller, 'was ended, because your teams or your name have changed', false)
    this.#stamps.set(caller, stamp)
    if (credential !== undefined) logins.onUse(credential, this.isMember(request))
    return access
  }

  async logIn(request: LoginRequest): Promise<Result<JsonObject>> {
    const { store, logins, onReaderChange } = this.#init
    if (store === undefined) return fail('feature_unavailable', 'its watcher keeps no logins')
    this.#connecting ??= new Connecting({
      ...this.#init,
      store,
      onConnected: (saved) => {
        // A process keeps the key with which it has started.
        if (logins.target.command !== undefined) void this.#endSessions(saved)
        if (saved.isOfMember) onReaderChange()
      },
    })
    return this.#connecting.answer(request, this.isMember(request))
  }

  async #endSessions({ isShared, caller }: Saved): Promise<void> {
    await this.#init.seats()?.endAllOf(isShared ? undefined : caller, 'was ended with its login', true)
  }
}
