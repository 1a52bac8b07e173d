/** Derives search documents from replicated state alone, so equal state gives equal results (F1). */
import { type EntityState, isSuspect, type RegistryState } from '@rollcall/core'
import {
  declaredProtocols,
  type EntityId,
  type EntityLabels,
  type EntityRecord,
  type EntityType,
  entityTypeOf,
  FIELDS,
  hasServerFields,
  isJsonObject,
  isWatcher,
  type Json,
  type Profile,
  protocolsOf,
  recordIn,
  type ServiceId,
  type ToolList,
} from '@rollcall/protocol'
import type { SearchDocument, SearchStatus } from '@rollcall/search'

const NONE: readonly string[] = []

/**
 * Search document of a record. The index holds one per entity, so fields are read from the record on demand. Status,
 * time and suspicion are those at its creation.
 */
export class RecordDocument implements SearchDocument {
  readonly record: EntityRecord
  readonly status: SearchStatus
  readonly lastActiveMs: number

  constructor(record: EntityRecord, status: SearchStatus, lastActiveMs: number) {
    this.record = record
    this.status = status
    this.lastActiveMs = lastActiveMs
  }

  get id(): EntityId {
    return this.record.id
  }

  get type(): EntityType {
    return entityTypeOf(this.record.id)
  }

  get name(): string {
    return this.record.name
  }

  get category(): string {
    return this.record.category
  }

  /** The protocols of an entity count as tags, so that a filter finds for example all MCP servers. */
  get tags(): readonly string[] {
    const { profile } = this.record
    const { tags } = profile
    const named = protocolsOf(profile.capabilitySummary)
    const protocols = hasServerFields(profile) ? [...named, ...declaredProtocols(profile)] : named
    return protocols.length === 0 ? tags : [...new Set([...protocols, ...tags])]
  }

  get summary(): string {
    return this.record.profile.summary
  }

  get capabilityWords(): readonly string[] {
    return capabilityWords(this.record.profile)
  }

  get tools(): ToolList | undefined {
    return this.record.profile.tools
  }

  get version(): string | undefined {
    return this.record.profile.version
  }

  get labels(): EntityLabels | undefined {
    return this.record.profile.labels
  }

  get serviceId(): ServiceId | undefined {
    return this.record.service?.id
  }

  get isSuspect(): boolean {
    return false
  }

  get developerId(): string | undefined {
    return this.record.developerId
  }

  get provider(): string {
    const { url } = this.record.profile
    return this.developerId ?? (URL.canParse(url) ? new URL(url).hostname : url)
  }

  get registeredAtMs(): number {
    return this.record.registeredAtMs
  }
}

/** A class instead of a field, which would cost memory in every document. */
class SuspectDocument extends RecordDocument {
  override get isSuspect(): boolean {
    return true
  }
}

/** Returns the search document of a registered entity; undefined for tombstones, developers and watchers. */
export const documentOf = (
  { services }: RegistryState,
  { entry, live, shown }: EntityState,
): RecordDocument | undefined => {
  const record = recordIn(entry)
  if (record === undefined || isWatcher(record)) return undefined
  // Rank by the last gossiped heartbeat, which is the same on all nodes (F1).
  const beat = live.gossiped ?? live.newest
  const isLastResort = isSuspect(live) || services.watches.get(record.id)?.verdict?.state === 'failing'
  const Document = isLastResort ? SuspectDocument : RecordDocument
  return new Document(record, shown === 'active' ? 'active' : 'inactive', beat?.timeMs ?? 0)
}

const SEARCHED = Object.values(FIELDS).filter(({ isSearched }) => isSearched)

/** Returns the texts in the searched fields in order. */
const capabilityWords = (profile: Profile): readonly string[] => {
  if (SEARCHED.every(({ key }) => profile[key] === undefined)) return NONE
  const words: string[] = []
  const collect = (value: Json | undefined): void => {
    if (typeof value === 'string') words.push(value)
    else if (Array.isArray(value)) value.forEach(collect)
    else if (isJsonObject(value)) Object.values(value).forEach(collect)
  }
  for (const { key, type } of SEARCHED) {
    const value = profile[key]
    collect(type.form === 'json' && typeof value === 'string' ? JSON.parse(value) : value)
  }
  return words
}
