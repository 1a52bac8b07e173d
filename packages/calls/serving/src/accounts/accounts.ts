/** Joins the calls of one entry with the accounts of its callers: who may go on, and whose sessions end when an account changes. */
import type { Clock } from '@rollcall/client'
import { type DeveloperId, fail, type JsonObject, type LoginRequest, type Result } from '@rollcall/protocol'
import { atMost } from '../at-most.ts'
import { Access, dependsOnCaller } from '../logins/access.ts'
import { type Caller, WATCHER } from '../logins/caller-values.ts'
import type { Saved } from '../logins/credential.ts'
import type { ServerLogins } from '../logins/server-logins.ts'
import type { LoginStore } from '../logins/store.ts'
import type { CalledServer } from '../sessions/called-server.ts'
import { allReleased, type SessionPool } from '../sessions/pool.ts'
import type { Session } from '../sessions/session.ts'
import type { SessionEvent } from '../sessions/state.ts'
import { Connecting } from './connecting.ts'

export interface AccountsInit {
  readonly instance: string
  readonly team: DeveloperId
  readonly logins: ServerLogins
  readonly store: LoginStore | undefined
  readonly clock: Clock
  readonly sessions: SessionPool
  server(): CalledServer
  /** The credential with which the tools are read may be another one now. */
  onReaderChange(): void
}

/** A server that hangs must not keep a credential from being deleted. */
const GOODBYE_MS = 1_000

export class Accounts {
  readonly #init: AccountsInit
  readonly #stopListening: (() => void) | undefined
  #connecting: Connecting | undefined

  constructor(init: AccountsInit) {
    this.#init = init
    this.#stopListening = init.store?.beforeEnd(init.logins.hashes.service, async ({ saved }) => {
      await atMost(init.clock, GOODBYE_MS, allReleased(this.#tell(saved, { kind: 'login_ended' })))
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
  accessOf(request: Caller, isAgent: boolean): Access | undefined {
    const { logins } = this.#init
    if (!dependsOnCaller(logins)) return undefined
    const { caller, callerName, teams } = request
    const access = new Access(logins, { caller, callerName, teams }, isAgent)
    const { credential } = access
    if (credential !== undefined) logins.onUse(credential, this.isMember(request))
    return access
  }

  async logIn(request: LoginRequest): Promise<Result<JsonObject>> {
    return (
      this.connecting?.answer(request, this.isMember(request)) ??
      fail('feature_unavailable', 'its watcher keeps no logins')
    )
  }

  get connecting(): Connecting | undefined {
    const { store, logins, onReaderChange } = this.#init
    if (store === undefined) return undefined
    this.#connecting ??= new Connecting({
      ...this.#init,
      store,
      onConnected: (saved) => {
        this.#tell(saved, { kind: 'credential_seen', credential: logins.usableFor(saved.caller)?.serial })
        if (saved.isOfMember) onReaderChange()
      },
    })
    return this.#connecting
  }

  #tell({ isShared, caller }: Saved, event: SessionEvent): readonly Session[] {
    return this.#init.sessions.tell(event, isShared ? undefined : caller)
  }
}
