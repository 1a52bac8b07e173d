/**
 * Notices changed tools. The current tools of an entity are in its record, so its history starts with their first change. That
 * of a service starts with its first active instance that has tools, because instances come and go.
 */
import {
  type Effects,
  type Log,
  NO_TOOLS,
  type RegistryEvent,
  type RegistryState,
  type RemovedServer,
  type ServerIdentity,
  type Store,
  serverIdentityOf,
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
  toolsSetAtMs,
} from '@rollcall/protocol'
import type { Directory } from '../api/directory.ts'
import type { EventFeed } from '../api/event-feed.ts'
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

/** The active instances of a service that have tools, by their hash. */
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

  removedServers(): readonly RemovedServer[] {
    return this.#removed.all()
  }

  observe({ replaced, transitions }: Pick<Effects, 'replaced' | 'transitions'>): void {
    if (this.#init.state.isEdge()) return
    for (const before of replaced) {
      const after = this.#recordOf(before.id)
      this.#compareServers(before, after)
      this.#compareTools(before, after)
    }
    for (const note of transitions) {
      if (isServiceId(note.id)) this.#running.delete(note.id)
      else if (note.serviceId !== undefined) this.#reviewService(note.serviceId, note)
      // An entity cannot hide a change by deregistering first.
      if (this.#versions.of(note.id).length > 0) this.#reviewEntity(this.#recordOf(note.id))
    }
    void this.#rows.flush()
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

  #compareTools(before: EntityRecord, after: EntityRecord | undefined): void {
    const hash = hashOf(before)
    // The service keeps the tools of an instance that is gone.
    const isKept = after === undefined ? hash !== NO_TOOLS && before.service === undefined : hash !== hashOf(after)
    if (!isKept) return
    if (this.#versions.of(before.id).at(-1)?.hash !== hash)
      this.#versions.add(before.id, { hash, atMs: toolsSetAtMs(before) }, before.profile)
    this.#reviewEntity(after)
  }

  #reviewEntity(record: EntityRecord | undefined): void {
    if (record === undefined || this.#versions.of(record.id).at(-1)?.hash === hashOf(record)) return
    const about = { entityId: record.id, ...(record.service && { serviceId: record.service.id }) }
    this.#add(record.id, record, { atMs: toolsSetAtMs(record), about })
  }

  /**
   * A service gets a new version when tools start to run that no active instance had, and when its latest ones stop while
   * others run on. Old instances that restart during a deployment thus change nothing.
   */
  #reviewService(id: ServiceId, note: TransitionNote): void {
    const known = this.#running.get(id)
    const versions = this.#versions.of(id)
    if (known === undefined && versions.length === 0 && this.#runningHashOf(note.id) === undefined) return
    const running: Running = known ?? new Map()
    this.#running.set(id, running)
    const earlier = new Set(known?.keys())
    for (const instance of known === undefined ? this.#init.state.services.instances(id) : [note.id]) {
      for (const [hash, ids] of running) if (ids.delete(instance) && ids.size === 0) running.delete(hash)
      const hash = this.#runningHashOf(instance)
      if (hash !== undefined) running.set(hash, (running.get(hash) ?? new Set<EntityId>()).add(instance))
    }
    const hashes = [...running.keys()]
    const isNew = (hash: string): boolean =>
      known === undefined ? versions.every((one) => one.hash !== hash) : !earlier.has(hash)
    const latest = versions.at(-1)?.hash ?? NO_TOOLS
    const hash = hashes.findLast(isNew) ?? (running.has(latest) ? latest : hashes.at(-1))
    const [instance] = (hash !== latest && running.get(hash ?? '')) || []
    const record = instance && this.#recordOf(instance)
    // Another instance of this step may have changed, and its note then follows.
    if (record === undefined || hashOf(record) !== hash) return
    this.#add(id, record, { atMs: Math.round(note.atMs), about: { serviceId: id } })
  }

  #runningHashOf(id: EntityId): string | undefined {
    const entity = this.#init.state.entities.get(id)
    const record = entity?.shown === 'active' ? recordIn(entity.entry) : undefined
    return record && toolsHashOf(record.profile)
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

const hashOf = ({ profile }: EntityRecord): string => toolsHashOf(profile) ?? NO_TOOLS
