/** Endpoints that several watchers observe, each with an entity of its own. */
import { compareText, parseHttpUrl } from '@rollcall/protocol'
import type { EntityView } from './entities.ts'

export type Observable = Pick<EntityView, 'status' | 'suspect'> & Partial<Pick<EntityView, 'record'>>

/**
 * Returns a key that is equal for observed entities with one developer, one service or name, and one URL. Undefined for an
 * entity that reports on itself. The entity of a stranger thus never stands for one that has an owner.
 */
export const observedKeyOf = ({ record }: Pick<Observable, 'record'>): string | undefined => {
  if (record?.profile.observedBy === undefined) return undefined
  const text = record.profile.serviceEndpoint ?? record.profile.url
  const url = parseHttpUrl(text, { ofEntity: true })
  return JSON.stringify([record.developerId, record.service?.id ?? record.name, url.ok ? url.value.href : text])
}

/** Keeps one entity per observed endpoint: the healthiest, and of those the oldest. */
export const mergeObserved = <T extends Observable>(entities: readonly T[]): T[] => {
  const best = new Map<string, T>()
  const merged = new Set<T>()
  for (const entity of entities) {
    const key = observedKeyOf(entity)
    if (key === undefined) continue
    const other = best.get(key)
    const isBetter = other === undefined || compare(entity, other) < 0
    if (isBetter) best.set(key, entity)
    if (other !== undefined) merged.add(isBetter ? other : entity)
  }
  return entities.filter((entity) => !merged.has(entity))
}

const doubtOf = ({ status, suspect }: Observable): number => (status === 'active' ? Number(suspect === true) : 2)

const compare = (a: Observable, b: Observable): number =>
  doubtOf(a) - doubtOf(b) ||
  (a.record?.registeredAtMs ?? 0) - (b.record?.registeredAtMs ?? 0) ||
  compareText(a.record?.id ?? '', b.record?.id ?? '')
