/**
 * MCP servers of any status by their names in the MCP registry. The index reads all entities on first use, and then follows the
 * events. Who holds a name follows from the records and from the claims that the nodes share, so all nodes agree.
 */

import { createHash } from 'node:crypto'
import {
  type Catalog,
  type EntityView,
  type Registry,
  type RegistryEvent,
  type ServerIdentity,
  serverIdentityOf,
} from '@rollcall/core'
import { nextIteration } from '@rollcall/http'
import { compareText, type EntityId, foldText, serverNameClaimMs, slugOf } from '@rollcall/protocol'
import { domainOf, reversed } from '../host.ts'
import { endpointOf } from '../instances/address.ts'
import type { KeptNames } from './kept-names.ts'

const ID_CHARS = 8
const READ_PAGE = 200

interface Entry {
  readonly id: EntityId
  readonly updatedAtMs: number
  readonly fqan: string | undefined
  /** Folded, like the next two. */
  readonly derived: string
  readonly declared: string | undefined
  readonly title: string
  readonly claimMs: number
  readonly developerId: string | undefined
  /** Hash of the `server_json`. */
  readonly written: string | undefined
}

/** Returns the name of a server that has none from a `server_json`. The watchers of an endpoint give it the same one. */
export const derivedName = ({ id, name, fqan, observed }: ServerIdentity, registryHost: string): string => {
  const space = reversed(domainOf(registryHost))
  const [, handle, bound] = fqan?.split('/') ?? []
  if (handle !== undefined && bound !== undefined) return `${space}.${handle}/${bound}`
  return `${space}/${slugOf(name)}-${observed ?? id.slice(-32).slice(0, ID_CHARS)}`
}

interface Reservation {
  readonly developerId: string
  readonly claimMs: number
}

/** A service has a name by the `mcp_name` of its owner, or since one of its instances first had it. */
const reservedNames = (catalog: Catalog, kept: KeptNames): ReadonlyMap<string, Reservation> => {
  const claims = [
    ...catalog
      .declared({ limit: Number.MAX_SAFE_INTEGER, offset: 0 })
      .services.flatMap(({ id, declared }) =>
        declared?.record.mcpName ? { ...declared.record.mcpName, service: id } : [],
      ),
    ...kept.all(),
  ].flatMap(({ service, name, claimMs }) => {
    const developerId = catalog.get(service)?.developerId
    return developerId === undefined ? [] : { service, name: foldText(name), claimMs, developerId }
  })
  // The earliest is set last.
  claims.sort((a, b) => b.claimMs - a.claimMs || compareText(b.service, a.service))
  return new Map(claims.map((claim) => [claim.name, claim]))
}

export class ServerIndex {
  readonly #registry: Registry
  readonly #registryHost: string
  readonly #kept: KeptNames
  #keptVersion = 0
  readonly #entries = new Map<EntityId, Entry>()
  /** Entries by their derived and their declared names. */
  readonly #claimants = new Map<string, Set<Entry>>()
  readonly #holders = new Map<string, Entry | undefined>()
  #sorted: readonly string[] | undefined
  #reserved: ReadonlyMap<string, Reservation> | undefined
  readonly built: Promise<void>
  readonly stop: () => void

  constructor(registry: Registry, registryHost: string, kept: KeptNames) {
    this.#registry = registry
    this.#kept = kept
    this.#registryHost = registryHost
    this.stop = registry.events.subscribe({ listener: (event) => this.#follow(event) })
    this.built = this.#read()
  }

  /** Returns the folded names in ascending order. Some may have no server. */
  names(): readonly string[] {
    this.#sorted ??= [...this.#claimants.keys()].sort(compareText)
    return this.#sorted
  }

  /** Returns the ids that have a folded name. */
  idsOf(name: string): readonly EntityId[] {
    return [...(this.#claimants.get(name) ?? [])].flatMap((entry) => (this.#nameOf(entry) === name ? entry.id : []))
  }

  entitiesOf(name: string): readonly EntityView[] {
    return this.idsOf(name).flatMap((id) => this.#entity(id) ?? [])
  }

  /** Returns the folded name of an entity. */
  nameOf(id: EntityId): string | undefined {
    const entry = this.#entries.get(id)
    return entry && this.#nameOf(entry)
  }

  /** Returns true if the entity is listed as its `server_json` describes it. */
  isAsWritten(id: EntityId): boolean {
    const entry = this.#entries.get(id)
    return entry !== undefined && this.#holds(entry)
  }

  /** Returns the names that contain a folded text, or whose entities have it in their own names. */
  containing(text: string): ReadonlySet<string> {
    const found = new Set<string>()
    for (const entry of this.#entries.values()) {
      const name = this.#nameOf(entry)
      if (name.includes(text) || entry.title.includes(text)) found.add(name)
    }
    return found
  }

  #nameOf(entry: Entry): string {
    return entry.declared !== undefined && this.#holds(entry) ? entry.declared : entry.derived
  }

  /** Others share the name of its holder if they have its developer, or say exactly the same. */
  #holds({ declared, developerId, written }: Entry): boolean {
    const holder = declared === undefined ? undefined : this.#holderOf(declared)
    if (holder === undefined) return false
    return written === holder.written || (developerId !== undefined && developerId === holder.developerId)
  }

  /** A derived name belongs to its entity, and one below a handle to that team. Any other belongs to the earliest claim. */
  #holderOf(name: string): Entry | undefined {
    if (this.#keptVersion !== this.#kept.version) this.#forgetHolders()
    if (!this.#holders.has(name)) {
      const owner = this.#ownerOf(name)
      const all = [...(this.#claimants.get(name) ?? [])].filter(
        ({ developerId }) => (owner ?? developerId) === developerId,
      )
      const owners = all.filter(({ derived }) => derived === name)
      const claims = (owners.length > 0 ? owners : all).filter(({ declared }) => declared === name)
      this.#holders.set(name, claims.sort((a, b) => a.claimMs - b.claimMs || compareText(a.id, b.id))[0])
    }
    return this.#holders.get(name)
  }

  /** Returns the developer who alone may have a name: by its handle, or by a service that has reserved it first (H8). */
  #ownerOf(name: string): string | undefined {
    const { names, catalog } = this.#registry
    const space = `${foldText(reversed(domainOf(this.#registryHost)))}.`
    const team = name.startsWith(space) ? names.holderOf(name.slice(space.length).replace(/[./].*/s, '')) : undefined
    if (team !== undefined) return team.id
    this.#reserved ??= reservedNames(catalog, this.#kept)
    const reserved = this.#reserved.get(name)
    if (reserved === undefined) return undefined
    const earlier = [...(this.#claimants.get(name) ?? [])].filter(
      (one) => one.derived === name || one.claimMs < reserved.claimMs,
    )
    return earlier.length > 0 ? undefined : reserved.developerId
  }

  #forgetHolders(): void {
    this.#keptVersion = this.#kept.version
    this.#reserved = undefined
    this.#holders.clear()
  }

  async #read(): Promise<void> {
    let after: EntityId | undefined
    do {
      const { entities } = this.#registry.entities.list({ after, limit: READ_PAGE, offset: 0 })
      for (const entity of entities) this.#set(entity.id, entity)
      after = entities.length < READ_PAGE ? undefined : entities.at(-1)?.id
      await nextIteration()
    } while (after !== undefined)
  }

  #follow({ type, entityId, developerId }: RegistryEvent): void {
    if (entityId !== undefined) this.#entity(entityId)
    if (type.startsWith('service_') || type.startsWith('handle_')) this.#forgetHolders()
    if (!type.startsWith('handle_') || developerId === undefined) return
    const owned = this.#registry.entities.list({ developerId, limit: Number.MAX_SAFE_INTEGER, offset: 0 })
    for (const entity of owned.entities) this.#set(entity.id, entity)
  }

  /** Reads an entity, and brings its entry up to date. */
  #entity(id: EntityId): EntityView | undefined {
    const [entity] = this.#registry.entities.list({ idPrefix: id, limit: 1, offset: 0 }).entities
    this.#set(id, entity)
    return entity
  }

  #set(id: EntityId, entity: EntityView | undefined): void {
    const before = this.#entries.get(id)
    if (before !== undefined && before.updatedAtMs === entity?.record.updatedAtMs && before.fqan === entity.fqan) return
    const after = entity && this.#entryOf(entity)
    if (after === undefined) this.#entries.delete(id)
    else this.#entries.set(id, after)
    for (const name of new Set([before?.derived, before?.declared, after?.derived, after?.declared])) {
      if (name === undefined) continue
      const claimants = this.#claimants.get(name) ?? new Set<Entry>()
      if (before !== undefined) claimants.delete(before)
      if (name === after?.derived || name === after?.declared) claimants.add(after)
      if (claimants.size > 0 !== this.#claimants.has(name)) this.#sorted = undefined
      if (claimants.size > 0) this.#claimants.set(name, claimants)
      else this.#claimants.delete(name)
      this.#holders.delete(name)
    }
  }

  #entryOf(entity: EntityView): Entry | undefined {
    const { id, record, fqan } = entity
    const identity = serverIdentityOf(record, fqan)
    if (identity === undefined) return undefined
    const { declared } = identity
    const { transport, serverJson = '' } = record.profile
    if (declared === undefined && transport !== 'stdio' && endpointOf(entity) === undefined) return undefined
    return {
      id,
      updatedAtMs: record.updatedAtMs,
      fqan,
      derived: foldText(derivedName(identity, this.#registryHost)),
      declared: declared && foldText(declared.name),
      title: foldText(record.name),
      claimMs: declared === undefined ? 0 : serverNameClaimMs(record, declared.name),
      developerId: record.developerId,
      written: declared && createHash('sha256').update(serverJson).digest('base64'),
    }
  }
}

/** Builds the index when it is first asked for, because most nodes have no client of the MCP registry. */
export class LazyServerIndex {
  readonly #create: () => ServerIndex
  #index: ServerIndex | undefined

  constructor(registry: Registry, registryHost: string, kept: KeptNames) {
    this.#create = () => new ServerIndex(registry, registryHost, kept)
  }

  async get(): Promise<ServerIndex> {
    this.#index ??= this.#create()
    await this.#index.built
    return this.#index
  }

  stop(): void {
    this.#index?.stop()
  }
}
