/** Endpoints that several watchers observe, each with an entity of its own (H2). */
import { compareText, type EntityRecord, foldText, ID_LABEL, INSTANCE_STATES, parseHttpUrl } from '@rollcall/protocol'
import type { EntityView } from './entities.ts'

export type Observable = Pick<EntityView, 'status' | 'suspect' | 'state' | 'isOverruled'> &
  Partial<Pick<EntityView, 'record'>>

/** Returns the address of an entity in the form in which it compares. */
export const addressOf = ({ profile }: EntityRecord): string => {
  const text = profile.serviceEndpoint ?? profile.url
  const url = parseHttpUrl(text, { ofEntity: true })
  return url.ok ? url.value.href : text
}

/**
 * Returns a key that is equal for the entities of one instance: they have one service, and watchers observe them at one URL.
 * Undefined for an entity that reports on itself, and for a server over stdio.
 */
export const instanceKeyOf = (record: EntityRecord | undefined): string | undefined => {
  if (record?.profile.observedBy === undefined || record.profile.transport === 'stdio') return undefined
  // A container that was first seen stopped has no address.
  const place = addressOf(record) || record.profile.labels?.[ID_LABEL]
  return JSON.stringify([record.developerId, record.service?.id ?? foldText(record.name), place])
}

/** Keeps one entity per instance: the healthiest, and of those the oldest. */
export const mergeObserved = <T extends Observable>(entities: readonly T[]): T[] => {
  const best = new Map<string, T>()
  const merged = new Set<T>()
  for (const entity of entities) {
    const key = instanceKeyOf(entity.record)
    if (key === undefined) continue
    const other = best.get(key)
    const isBetter = other === undefined || compare(entity, other) < 0
    if (isBetter) best.set(key, entity)
    if (other !== undefined) merged.add(isBetter ? other : entity)
  }
  return entities.filter((entity) => !merged.has(entity))
}

/** Returns true if callers may be sent to an entity, at least when no other is healthy. */
export const isRouted = ({ status, isOverruled }: Observable): boolean => status === 'active' && isOverruled !== true

const doubtOf = (entity: Observable): number => {
  if (isRouted(entity)) return Number(entity.suspect === true)
  return entity.state?.is === 'unknown'
    ? 2 + INSTANCE_STATES.length
    : 2 + INSTANCE_STATES.indexOf(entity.state?.is ?? 'failed')
}

const compare = (a: Observable, b: Observable): number =>
  doubtOf(a) - doubtOf(b) ||
  (a.record?.registeredAtMs ?? 0) - (b.record?.registeredAtMs ?? 0) ||
  compareText(a.record?.id ?? '', b.record?.id ?? '')
