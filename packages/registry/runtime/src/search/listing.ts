/** Registered entities in ascending order of id, in total and per category, and the ids of tombstones. */
import type { Deregistered, Entities, EntityState, ListFilter, RegistryState } from '@rollcall/core'
import {
  type EntityId,
  type EntityRecord,
  entityTypeOf,
  foldText,
  isWatcher,
  parseDeveloperId,
  recordIn,
  tombstoneIn,
} from '@rollcall/protocol'
import { Ordered } from './ordered.ts'

export interface Listed {
  readonly entity: EntityState
  readonly record: EntityRecord
}

interface Page {
  readonly entities: readonly Listed[]
  /** Entities on all pages. */
  readonly total: number
}

/** Prefix of service ids. They sort after agent ids, which continue with a hexadecimal digit. */
const SERVICES = 'zns:svc:'
/** Sorts after every character of an id. */
const AFTER_IDS = '~'

export class Listing {
  readonly #state: RegistryState
  readonly #all = new Ordered<EntityId>()
  readonly #categories = new Map<string, Ordered<EntityId>>()
  readonly #tombstones = new Ordered<EntityId>()

  constructor(state: RegistryState) {
    this.#state = state
  }

  /** Replaces the record of an entity; undefined means that there is none. */
  replace(id: EntityId, before: EntityRecord | undefined, after: EntityRecord | undefined): void {
    if (before === undefined && after !== undefined) this.#all.add(id)
    if (before !== undefined && after === undefined) this.#all.delete(id)
    const [from, to] = [categoryOf(before), categoryOf(after)]
    if (from === to) return
    if (from !== undefined) {
      const ids = this.#categories.get(from)
      ids?.delete(id)
      if (ids?.size === 0) this.#categories.delete(from)
    }
    if (to !== undefined) {
      const ids = this.#categories.get(to) ?? new Ordered<EntityId>()
      ids.add(id)
      this.#categories.set(to, ids)
    }
  }

  /** Updates whether the entry of this id is a tombstone. */
  setTombstone(id: EntityId, isTombstone: boolean): void {
    if (isTombstone === this.#tombstones.has(id)) return
    if (isTombstone) this.#tombstones.add(id)
    else this.#tombstones.delete(id)
  }

  tombstones({ after, limit }: Parameters<Entities['tombstones']>[0]): readonly Deregistered<EntityId>[] {
    const start = after === undefined ? 0 : this.#tombstones.countBefore(after + AFTER_IDS)
    return fullPage(this.#tombstones, { start, end: this.#tombstones.size, limit }, (ids) =>
      ids.flatMap((id) => {
        const tombstone = tombstoneIn(this.#state.entities.get(id)?.entry)
        return tombstone === undefined ? [] : [{ id, deregisteredAtMs: tombstone.deregisteredAtMs }]
      }),
    )
  }

  /** Returns one page. Reads only its entities, or all entities of `developerId` if set. */
  page(filter: ListFilter): Page {
    const { category, developerId, idPrefix = '', after, offset, limit } = filter
    if (developerId !== undefined) {
      const ids = this.#owned(developerId, filter)
      return { entities: this.#read(ids.slice(offset, offset + limit)), total: ids.length }
    }
    const ids = category === undefined ? this.#all : this.#categories.get(foldText(category))
    if (ids === undefined) return { entities: [], total: 0 }
    const start = Math.max(
      ids.countBefore(idPrefix),
      filter.type === 'service' ? ids.countBefore(SERVICES) : 0,
      after === undefined ? 0 : ids.countBefore(after + AFTER_IDS),
    )
    const end = Math.min(
      ids.countBefore(idPrefix + AFTER_IDS),
      filter.type === 'agent' ? ids.countBefore(SERVICES) : ids.size,
    )
    const range = { start: start + offset, end, limit }
    return { entities: fullPage(ids, range, (found) => this.#read(found)), total: Math.max(0, end - start) }
  }

  #owned(developerId: string, { type, category, idPrefix = '', after }: ListFilter): EntityId[] {
    const developer = parseDeveloperId(developerId)
    const ids = developer === undefined ? [] : [...this.#state.owned.entities(developer)]
    const wanted = category && foldText(category)
    return this.#read(ids.filter((id) => id.startsWith(idPrefix) && (after === undefined || id > after)))
      .filter(({ record }) => !isWatcher(record))
      .filter(({ record }) => type === undefined || entityTypeOf(record.id) === type)
      .filter(({ record }) => wanted === undefined || categoryOf(record) === wanted)
      .map(({ record }) => record.id)
      .sort()
  }

  #read(ids: readonly EntityId[]): Listed[] {
    return ids.flatMap((id) => {
      const entity = this.#state.entities.get(id)
      const record = recordIn(entity?.entry)
      return entity === undefined || record === undefined ? [] : [{ entity, record }]
    })
  }
}

/**
 * Reads from `start` until the page has `limit` entries. Entries that are gone stay in the lists until their removal is on disk.
 * Without others in their place, a reader could take a short page for the last one.
 */
const fullPage = <T>(
  ids: Ordered<EntityId>,
  { start, end, limit }: { readonly start: number; readonly end: number; readonly limit: number },
  read: (ids: readonly EntityId[]) => readonly T[],
): T[] => {
  const page: T[] = []
  for (let at = start; at < end && page.length < limit;) {
    const found = ids.slice(at, Math.min(end, at + limit - page.length))
    page.push(...read(found))
    at += found.length
  }
  return page
}

const categoryOf = (record: EntityRecord | undefined): string | undefined => record && foldText(record.category)
