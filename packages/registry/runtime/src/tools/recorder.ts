/**
 * Notices changed tools. The current tools of an entity are in its record, so its history starts with their first change. That
 * of a service starts with its first active instance that has tools, because instances come and go.
 */
import {
  APPROVED_HASH_CHARS,
  type Effects,
  type Log,
  NO_TOOLS,
  type RegistryEvent,
  type RegistryState,
  type RemovedServer,
  type ServerIdentity,
  type Store,
  serverIdentityOf,
  serviceIdOfEntity,
  type ToolHistory,
  type ToolSet,
  type ToolVersion,
  type TransitionNote,
} from '@rollcall/core'
import {
  type EntityId,
  type EntityRecord,
  isServiceId,
  recordIn,
  type ServiceId,
  toolsHashOf,
  toolsMeaningOf,
  toolsSetAtMs,
} from '@rollcall/protocol'
import type { EventFeed } from '../api/event-feed.ts'
import type { Directory } from '../catalog/directory.ts'
import { headOf, memberIdsOf } from '../catalog/members.ts'
import { RemovedServers } from './removed-servers.ts'
import { RowWriter } from './row-writer.ts'
import { VersionStore } from './version-store.ts'

export interface ToolRecorderInit {
  readonly state: RegistryState
  readonly store: Store
  readonly log: Log
  readonly feed: EventFeed
  readonly directory: Directory
  readonly clock: { wallMs(): number }
}

/** The active instances of a service that have tools, by their meaning. */
type Running = Map<string, Set<EntityId>>

export class ToolRecorder implements ToolHistory {
  readonly #init: ToolRecorderInit
  readonly #rows: RowWriter
  readonly #versions: VersionStore
  readonly #removed: RemovedServers
  readonly #running = new Map<ServiceId, Running>()

  constructor(init: ToolRecorderInit) {
    this.#init = init
    this.#rows = new RowWriter(init)
    this.#versions = new VersionStore(this.#rows)
    this.#removed = new RemovedServers(this.#rows)
  }

  async load(): Promise<void> {
    await this.#versions.load(this.#init.store)
    await this.#removed.load(this.#init.store)
  }

  async flush(): Promise<void> {
    await this.#rows.flush()
  }

  versions(id: EntityId): readonly ToolVersion[] {
    return this.#versions.of(id)
  }

  read(id: EntityId, hash: string): Promise<ToolSet | undefined> {
    return this.#versions.read(id, hash)
  }

  async approved(service: EntityId, start: string): ReturnType<ToolHistory['approved']> {
    const key = approvedKey(service, start)
    const version = this.#versions.of(key).find(({ hash }) => hash.startsWith(start))
    const set = version && (await this.#versions.read(key, version.hash))
    return version && set && { version, set }
  }

  removedServers(): readonly RemovedServer[] {
    return this.#removed.all()
  }

  observe({ replaced, transitions, links }: Pick<Effects, 'replaced' | 'transitions' | 'links'>): void {
    if (this.#init.state.isEdge()) return
    for (const before of replaced) {
      const after = this.#recordOf(before.id)
      this.#compareServers(before, after)
      this.#compareTools(before, after)
      const service = this.#followedService(before)
      // An entity that is gone, or has another name, has no note that names this service.
      if (service !== undefined && before.service === undefined)
        this.#reviewService(service, { id: before.id, atMs: this.#init.clock.wallMs() })
    }
    for (const note of transitions) {
      const service = note.serviceId ?? this.#followedService(this.#recordOf(note.id))
      if (isServiceId(note.id)) this.#running.delete(note.id)
      else if (service !== undefined) this.#reviewService(service, note)
      // An entity cannot hide a change by deregistering first.
      if (this.#versions.of(note.id).length > 0) this.#reviewEntity(this.#recordOf(note.id))
    }
    for (const { change } of links) if (change?.action === 'approve') this.#keepApproved(change.subject as ServiceId)
    void this.#rows.flush()
  }

  /** Each gets a history of its own, so that later versions of the service do not push out what a record names. */
  #keepApproved(service: ServiceId): void {
    const { state } = this.#init
    for (const record of [...memberIdsOf(state, headOf(state, service))].flatMap((id) => this.#recordOf(id) ?? [])) {
      const [hash, atMs] = [hashOf(record), toolsSetAtMs(record)]
      const key = approvedKey(service, hash)
      if (this.#versions.of(key).length === 0) this.#versions.add(key, { hash, atMs }, record.profile)
    }
  }

  #recordOf(id: EntityId): EntityRecord | undefined {
    return recordIn(this.#init.state.entities.get(id)?.entry)
  }

  #compareServers(before: EntityRecord, after: EntityRecord | undefined): void {
    const earlier = serverIdentityOf(before, undefined)
    if (earlier === undefined) return
    const listed = (one: ServerIdentity | undefined): string =>
      JSON.stringify(one?.declared ?? [one?.name, one?.version, one?.observed])
    if (listed(earlier) === listed(after && serverIdentityOf(after, undefined))) return
    const times = { registeredAtMs: before.registeredAtMs, removedAtMs: Math.ceil(this.#init.clock.wallMs()) }
    this.#removed.add({ ...earlier, fqan: this.#fqanOf(before), ...times })
  }

  /** The claims of a removed record are gone, so its latest name counts. */
  #fqanOf({ developerId, service, bindings }: EntityRecord): string | undefined {
    const { directory } = this.#init
    const [handle, name] = [developerId && directory.handleOf(developerId), (service ?? bindings.at(-1))?.name]
    return handle === undefined || name === undefined ? undefined : directory.fqan({ handle, name })
  }

  /** Returns the service whose tools an entity runs. Entities that only share a name may be strangers, and have a history each. */
  #followedService(record: EntityRecord | undefined): ServiceId | undefined {
    if (record === undefined || record.service !== undefined) return record?.service?.id
    const { watches } = this.#init.state.services
    // The index spares the reading of a profile, but has only current records.
    const isObserved =
      record === this.#recordOf(record.id) ? watches.get(record.id)?.isObserved : record.profile.observedBy
    return isObserved ? serviceIdOfEntity(record) : undefined
  }

  #compareTools(before: EntityRecord, after: EntityRecord | undefined): void {
    const hash = hashOf(before)
    // The service keeps the tools of an instance that is gone.
    const isKept =
      after === undefined
        ? hash !== NO_TOOLS && before.service === undefined
        : hash !== hashOf(after) && meaningOf(before) !== meaningOf(after)
    // First tools are no change.
    if (!isKept || (hash === NO_TOOLS && this.#versions.of(before.id).length === 0)) return
    const service = after && this.#followedService(before)
    const subjects =
      service !== undefined && this.#versions.of(service).length === 0 ? [before.id, service] : [before.id]
    for (const id of subjects)
      if (!isVersionOf(this.#versions.of(id).at(-1), before))
        this.#versions.add(id, { hash, atMs: toolsSetAtMs(before) }, before.profile)
    this.#reviewEntity(after)
  }

  #reviewEntity(record: EntityRecord | undefined): void {
    if (record === undefined || isVersionOf(this.#versions.of(record.id).at(-1), record)) return
    const about = { entityId: record.id, ...(record.service && { serviceId: record.service.id }) }
    this.#add(record.id, record, { atMs: toolsSetAtMs(record), about })
  }

  /**
   * A service gets a new version when tools start to run that no active instance had, and when its latest ones stop while
   * others run on. Old instances that restart during a deployment thus change nothing.
   */
  #reviewService(id: ServiceId, note: Pick<TransitionNote, 'id' | 'atMs'>): void {
    const { state } = this.#init
    const known = this.#running.get(id)
    const versions = this.#versions.of(id)
    if (known === undefined && versions.length === 0 && this.#runningAt(id, note.id) === undefined) return
    const running: Running = known ?? new Map()
    const earlier = new Set(known?.keys())
    const head = headOf(state, id)
    if (head === undefined) this.#running.delete(id)
    else this.#running.set(id, running)
    for (const instance of known === undefined ? memberIdsOf(state, head) : [note.id]) {
      for (const [meaning, ids] of running) if (ids.delete(instance) && ids.size === 0) running.delete(meaning)
      const meaning = this.#runningAt(id, instance)
      if (meaning !== undefined) running.set(meaning, (running.get(meaning) ?? new Set<EntityId>()).add(instance))
    }
    const recordWith = (meaning: string | undefined): EntityRecord | undefined => {
      const [instance] = running.get(meaning ?? '') ?? []
      return instance && this.#recordOf(instance)
    }
    const meanings = [...running.keys()]
    const isNew = (meaning: string): boolean =>
      known === undefined ? !versions.some((one) => isVersionOf(one, recordWith(meaning))) : !earlier.has(meaning)
    const latest = meanings.find((meaning) => isVersionOf(versions.at(-1), recordWith(meaning)))
    const meaning = meanings.findLast(isNew) ?? latest ?? meanings.at(-1)
    const record = meaning === latest ? undefined : recordWith(meaning)
    // Another instance of this step may have changed, and its note then follows.
    if (record === undefined || meaningOf(record) !== meaning) return
    this.#add(id, record, { atMs: Math.round(note.atMs), about: { serviceId: id } })
  }

  /** Returns the meaning of the tools that an entity runs for a service. */
  #runningAt(service: ServiceId, id: EntityId): string | undefined {
    const { entities, services } = this.#init.state
    const entity = entities.get(id)
    // The beat of a new program can overtake its record, which then still has the tools of the old one.
    const isOutdated = ['starting', 'failed'].includes(services.watches.get(id)?.verdict?.state ?? '')
    const record = entity?.shown === 'active' && !isOutdated ? recordIn(entity.entry) : undefined
    return record && this.#followedService(record) === service ? toolsMeaningOf(record.profile) : undefined
  }

  #add(id: EntityId, record: EntityRecord, { atMs, about }: { atMs: number; about: Partial<RegistryEvent> }): void {
    const { log, feed, clock } = this.#init
    const [previous, hash] = [this.#versions.of(id).at(-1), hashOf(record)]
    this.#versions.add(id, { hash, atMs }, record.profile)
    if (previous === undefined) return
    const hashes = { toolsHash: hash, previousToolsHash: previous.hash }
    log.info('tools changed', { entityName: record.name, id, ...hashes })
    feed.publish({ type: 'tools_changed', atMs: Math.round(clock.wallMs()), ...about, name: record.name, ...hashes })
  }
}

const approvedKey = (service: EntityId, hash: string): string => `${service}/${hash.slice(0, APPROVED_HASH_CHARS)}`

const hashOf = ({ profile }: EntityRecord): string => toolsHashOf(profile) ?? NO_TOOLS

const meaningOf = ({ profile }: EntityRecord): string => toolsMeaningOf(profile) ?? NO_TOOLS

const isVersionOf = (version: ToolVersion | undefined, record: EntityRecord | undefined): boolean =>
  version !== undefined &&
  record !== undefined &&
  (version.hash === hashOf(record) || (version.meaning ?? version.hash) === meaningOf(record))
