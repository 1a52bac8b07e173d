/** The entries of one source. It adds, changes and deregisters them as the source says. */
import { setMaxListeners } from 'node:events'
import { RollcallError, type Token } from '@rollcall/client'
import { entityIdOf } from '@rollcall/protocol'
import { messageOf } from '../event.ts'
import { withAllowedOffer } from '../offers/offer.ts'
import { keyOf, type Target } from '../target.ts'
import { Entry } from './entry.ts'
import type { FleetKeys, Listed } from './fleet-keys.ts'
import { isScoped, LocalNames } from './local-names.ts'
import { OwnRecord } from './own-record.ts'
import type { RecordRules } from './record-writer.ts'
import type { Shared } from './shared.ts'
import { type TeamAccess, withDistinctServices, withOwnKeys } from './teams.ts'

/** A node that was cut off may bring entries that an earlier sweep did not see. */
const SWEEP_MS = 600_000
const SWEEP_RETRY_MS = 10_000

export class Fleet {
  readonly #source: string
  readonly #keys: FleetKeys | undefined
  readonly #shared: Shared
  readonly #names = new LocalNames()
  readonly #entries = new Map<string, Entry>()
  readonly #leaving = new Map<string, Promise<void>>()
  readonly #end = new AbortController()
  /** Targets that wait for the first sweep, because their names depend on what an earlier run has listed. */
  #waiting: readonly Target[] | undefined
  #unreadable: readonly string[] = []
  /** Keys of targets whose `team` is most likely mistyped. Their entries stay as they are. */
  #inDoubt: ReadonlySet<string> = new Set()
  #wasSwept = false
  #cancelSweep: (() => void) | undefined

  /** @param keys absent if all targets report on themselves. */
  constructor(source: string, keys: FleetKeys | undefined, shared: Shared) {
    this.#source = source
    this.#keys = keys
    this.#shared = shared
    // Many deregistrations wait on this signal.
    setMaxListeners(0, this.#end.signal)
  }

  get size(): number {
    return this.#entries.size
  }

  want(all: readonly Target[], unreadable: readonly string[]): void {
    if (this.#end.signal.aborted) return
    const distinct = withDistinctServices(this.#withTeams(all), (detail) =>
      this.#shared.emit({ kind: 'problem', detail }),
    )
    const targets = withOwnKeys(distinct, (key) => this.#entries.get(key)?.team)
    this.#unreadable = unreadable
    this.#waiting = !this.#wasSwept && targets.some(isScoped) ? targets : undefined
    if (this.#waiting === undefined) this.#apply(targets, new Set())
    if (this.#cancelSweep === undefined) this.#sweepIn(0)
  }

  onReconnect(): void {
    for (const { publisher } of this.#entries.values()) publisher.onReconnect()
    // A restore brings back entries that were removed after the backup.
    this.sweepSoon()
  }

  onTokenChange(): void {
    for (const { publisher } of this.#entries.values()) publisher.onTokenChange()
  }

  sweepSoon(): void {
    if (this.#cancelSweep !== undefined) this.#sweepIn(SWEEP_RETRY_MS)
  }

  async stop(): Promise<void> {
    this.#end.abort()
    this.#cancelSweep?.()
    await Promise.all([...[...this.#entries.values()].map((entry) => entry.stop()), ...this.#leaving.values()])
  }

  #withTeams(targets: readonly Target[]): readonly Target[] {
    const inDoubt = new Set<string>()
    this.#inDoubt = inDoubt
    return targets.flatMap((target) => {
      const assigned = this.#shared.teams.assign(target)
      if (typeof assigned !== 'string')
        return withAllowedOffer(assigned, this.#shared.callableIn, this.#shared.loginsIn)
      this.#shared.emit({ kind: 'problem', detail: `${target.name} is not registered: ${assigned}` })
      if (target.place === undefined) inDoubt.add(keyOf(target))
      return []
    })
  }

  #apply(targets: readonly Target[], listed: ReadonlySet<string>): void {
    const wanted = new Map(this.#names.resolve(targets, listed).map((target) => [keyOf(target), target]))
    for (const [key, entry] of this.#entries) {
      const target = wanted.get(key)
      if (target === undefined ? this.#inDoubt.has(key) : target.team === entry.team) continue
      this.#entries.delete(key)
      this.#shared.sessions.drop(entry.publisher)
      // An entry that gains a team replaces its record, and keeps its history.
      if (target !== undefined && entry.team === undefined) this.#await(key, entry.stop())
      else this.#deregister(key, entry.name, this.#shared.teams.named(entry.team), entry.stop())
    }
    for (const [key, target] of wanted) {
      const entry = this.#entries.get(key)
      if (entry !== undefined) entry.change(target)
      else this.#entries.set(key, new Entry(target, this.#rulesOf(target), this.#shared, this.#leaving.get(key)))
    }
  }

  #rulesOf(target: Target): RecordRules {
    const { self, team } = target
    if (self !== undefined) return new OwnRecord(self, this.#shared.registry)
    if (this.#keys === undefined) throw new Error('a watcher without an identity registers only targets with a key')
    return this.#keys.rulesOf(target, this.#source, this.#shared.teams.named(team))
  }

  #deregister(key: string, name: string, access: TeamAccess | undefined, after?: Promise<void>): void {
    if (this.#keys === undefined) return
    const { signal } = this.#end
    const signer = this.#keys.signerOf(key)
    const id = entityIdOf('agent', signer.publicKey)
    const done = Promise.resolve(after)
      .then(() => this.#shared.registry.ask(signer, (client) => client.deregister(id, { signal }), access?.token))
      .then(
        () => this.#shared.emit({ kind: 'deregistered', name, entity_id: id }),
        (error: unknown) => {
          if (!(error instanceof RollcallError && error.code === 'entity_deregistered')) this.#sweepFailed(error)
        },
      )
    this.#await(key, done)
  }

  /** Makes the next entry with this key wait. */
  #await(key: string, work: Promise<void>): void {
    const done: Promise<void> = work.finally(() => this.#leaving.get(key) === done && this.#leaving.delete(key))
    this.#leaving.set(key, done)
  }

  #sweepIn(ms: number): void {
    const keys = this.#keys
    if (keys === undefined || this.#end.signal.aborted) return
    this.#cancelSweep?.()
    this.#cancelSweep = this.#shared.clock.schedule(ms, () => {
      this.#sweepIn(SWEEP_MS)
      this.#sweep(keys).catch((error: unknown) => {
        // A registry that does not let this watcher search will not tell later either.
        if (!(error instanceof RollcallError && error.retryable)) this.#onListed([])
        this.#sweepFailed(error)
      })
    })
  }

  /** Deregisters the entries that were removed while the watcher or the registry was down, and takes back abandoned ones. */
  async #sweep(keys: FleetKeys): Promise<void> {
    const listed = await this.#listed(keys, this.#source)
    if (this.#wasSwept) this.#restoreMissing(listed)
    this.#onListed(listed.map(({ key }) => key))
    for (const one of listed) {
      const access = this.#shared.teams.withId(one.developerId)
      if (!this.#isKept(one, access)) this.#deregister(one.key, one.name, access)
    }
    if (![...this.#entries.values()].some(({ publisher }) => publisher.isYielding)) return
    // The other process may have given the entries the mark of its own source, as one in a copied folder does.
    const all = await this.#listed(keys, undefined)
    const active = new Set(all.filter(({ isActive }) => isActive).map(({ key }) => key))
    for (const [key, { publisher }] of this.#entries) if (!active.has(key)) publisher.onAbandoned()
    if ([...this.#entries.keys()].every((key) => !active.has(key))) {
      for (const { publisher } of this.#entries.values()) publisher.onOtherEnded()
      this.#shared.onAbandoned()
    }
    this.sweepSoon()
  }

  /** The token of one team can end while the others need their sweeps. */
  async #listed(keys: FleetKeys, source: string | undefined): Promise<readonly Listed[]> {
    const { registry, teams } = this.#shared
    const ask = (token?: Token): Promise<readonly Listed[]> => keys.listed(registry, source, this.#end.signal, token)
    const isRejected = (error: unknown): boolean => error instanceof RollcallError && error.code === 'unauthenticated'
    return teams.tokens.reduce(
      (before, token) => before.catch((error: unknown) => (isRejected(error) ? ask(token) : Promise.reject(error))),
      ask(),
    )
  }

  /** A record can leave its team or its developer only by a deregistration. Its entry then registers again. */
  #isKept({ key, id, developerId }: Listed, access: TeamAccess | undefined): boolean {
    const entry = this.#entries.get(key)
    if (this.#leaving.has(key) || this.#inDoubt.has(key)) return true
    if (entry === undefined) return this.#unreadable.includes(id)
    return access === undefined ? developerId === '' || entry.team === undefined : access.team.name === entry.team
  }

  /** Instances expire, and one that is down has no session by which it would learn of that. */
  #restoreMissing(listed: readonly Listed[]): void {
    const keys = new Set(listed.map(({ key }) => key))
    for (const [key, { team, publisher }] of this.#entries)
      if (team !== undefined && !keys.has(key) && !publisher.isWriting) publisher.onOtherEnded()
  }

  #onListed(keys: readonly string[]): void {
    if (this.#waiting !== undefined && !this.#end.signal.aborted) this.#apply(this.#waiting, new Set(keys))
    this.#waiting = undefined
    this.#wasSwept = true
  }

  #sweepFailed(error: unknown): void {
    if (this.#end.signal.aborted) return
    const what = this.#waiting === undefined ? 'look for entries to remove' : 'register the services'
    this.#shared.emit({ kind: 'problem', detail: `cannot ${what} yet: ${messageOf(error)}` })
    this.#sweepIn(this.#waiting === undefined ? SWEEP_RETRY_MS : SWEEP_RETRY_MS / 5)
  }
}
