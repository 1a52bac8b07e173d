/** Turns the entities of a service into its instances (H2, H4). */
import {
  because,
  compareText,
  type EntityId,
  type EntityRecord,
  type Health,
  INSTANCE_STATES,
  recordIn,
} from '@rollcall/protocol'
import type { Instance } from '../api/catalog.ts'
import { beatOfUse } from '../liveness/rules.ts'
import type { Watch } from '../services/watch-index.ts'
import type { RegistryState } from '../state/state.ts'
import { endMsOf, entityHealth, isWatcherPresent } from './entity-health.ts'

/** The verdict of one entity. */
interface Seen {
  readonly record: EntityRecord
  readonly watch: Watch | undefined
  readonly health: Health
  readonly endMs: number
  readonly status: 'active' | 'silent' | 'ended'
  /** Of the verdicts on one instance, the least counts. */
  readonly rank: number
  /** A failure that a watcher without an entity has seen. That watcher may have ended long ago. */
  readonly mayBeStale: boolean
}

type Observers = readonly [best: Seen, ...others: Seen[]]

const REPLACED = because('stopped', 'replaced')
const UNKNOWN_RANK = INSTANCE_STATES.indexOf('unknown')

export const isUp = ({ is }: Health): boolean => is === 'healthy' || is === 'not_checked'
export const isBroken = ({ is }: Health): boolean => is === 'failed' || is === 'failing' || is === 'suspect'

const see = (state: RegistryState, id: EntityId, nowMs: number): Seen | undefined => {
  const entity = state.entities.get(id)
  const record = recordIn(entity?.entry)
  if (entity === undefined || record === undefined) return undefined
  const [watch, health] = [state.services.watches.get(id), entityHealth(state, entity, nowMs)]
  const isCurrent = isWatcherPresent(state, watch?.watcher)
  const [rank, mayBeStale] = [rankOf(health, isCurrent), !isCurrent && health.is === 'failed']
  const status = entity.live.active ? 'active' : beatOfUse(entity.live)?.status === 'active' ? 'silent' : 'ended'
  return { record, watch, health, status, rank, mayBeStale, endMs: isUp(health) ? 0 : endMsOf(state, entity) }
}

/** What a watcher that is there has seen comes before what nobody knows, and that before an entry without any verdict. */
const rankOf = ({ is, reason }: Health, isCurrent: boolean): number => {
  // The word of a revoked observer must not overrule that of another.
  if (reason === 'revoked') return INSTANCE_STATES.length
  if (is === 'stopped' && isCurrent) return UNKNOWN_RANK - 0.5
  return reason === 'no_heartbeat' ? UNKNOWN_RANK + 0.5 : INSTANCE_STATES.indexOf(is)
}

const bestFirst = (observers: [Seen, ...Seen[]]): Observers => {
  const unknownMs = observers.reduce((ms, { health, endMs }) => (health.is === 'unknown' ? Math.max(ms, endMs) : ms), 0)
  const isRouted = observers.some(({ health, status }) => health.is === 'unknown' && status === 'active')
  // The one that was lost last need not stay active longest, because leases differ.
  const isStale = ({ mayBeStale, endMs, health, status }: Seen): boolean =>
    (mayBeStale && endMs < unknownMs) || (isRouted && health.is === 'unknown' && status === 'silent')
  // A stop that a watcher saw after the others had gone holds when that watcher goes too.
  const rank = ({ rank, health, watch, endMs }: Seen): number =>
    watch?.watcher !== undefined && endMs > unknownMs ? Math.min(rank, rankOf(health, true)) : rank
  // A check that passes does not contradict calls that fail.
  const hasFailing = observers.some(({ health }) => health.is === 'failing')
  const isOutranked = (one: Seen): number =>
    Number(isStale(one) || (hasFailing && isUp(one.health) && one.watch?.takesCalls !== true))
  return observers.sort((a, b) => isOutranked(a) - isOutranked(b) || rank(a) - rank(b) || amongEquals(a, b))
}

const amongEquals = (a: Seen, b: Seen): number =>
  (a.health.is === 'unknown' ? b.endMs - a.endMs : 0) ||
  a.record.registeredAtMs - b.record.registeredAtMs ||
  compareText(a.record.id, b.record.id)

/** Returns the instance of an entity. It reads only the observers of that instance, and so never finds it replaced. */
export const instanceOf = (state: RegistryState, id: EntityId, nowMs: number): Instance | undefined => {
  const { watches } = state.services
  const key = watches.get(id)?.key
  return instancesOf(state, key === undefined ? [id] : watches.observersAt(key), nowMs)[0]
}

/** Returns true if the last that another observer knew of the instance of an entity is that it is not up. */
export const isOverruled = (state: RegistryState, id: EntityId, nowMs: number): boolean => {
  const instance = instanceOf(state, id, nowMs)
  if (instance === undefined || isUp(instance.health)) return false
  const last = state.entities.get(instance.entityIds[0])?.live
  return instance.health.is !== 'unknown' || (last !== undefined && beatOfUse(last)?.status === 'inactive')
}

/** Returns true if the calls of an entity fail, or if it only checks an instance whose calls fail at its other watchers (H9). */
export const isFailing = (state: RegistryState, id: EntityId, health: Health, nowMs: number): boolean => {
  if (!isUp(health)) return health.is === 'failing'
  const { watches } = state.services
  const watch = watches.get(id)
  if (watch === undefined || watch.takesCalls || watches.observersAt(watch.key).size < 2) return false
  return instanceOf(state, id, nowMs)?.health.is === 'failing'
}

export const instancesOf = (state: RegistryState, ids: Iterable<EntityId>, nowMs: number): readonly Instance[] => {
  const byKey = new Map<string, [Seen, ...Seen[]]>()
  for (const id of ids) {
    const seen = see(state, id, nowMs)
    if (seen === undefined) continue
    const key = seen.watch?.key ?? id
    if (byKey.get(key)?.push(seen) === undefined) byKey.set(key, [seen])
  }
  const all = [...byKey.values()].map(bestFirst)
  const replaced = new Set(all.length < 2 ? [] : [...restarted(all.map(([best]) => best)), ...moved(all)])
  return all.map((observers) => ({
    entityIds: observers.map(({ record }) => record.id) as [EntityId, ...EntityId[]],
    health: replaced.has(observers[0]) ? REPLACED : observers[0].health,
    sinceMs: sinceMsOf(observers[0]),
  }))
}

/** A watcher repeats the goodbye of a failed entry after each reconnect, but not its verdict. */
const sinceMsOf = ({ health, watch, endMs }: Seen): number | undefined => {
  if (isUp(health)) return undefined
  if (health.is === 'failing') return watch?.verdict?.since_ms ?? watch?.failedMs
  return health.reason === 'check_failed' ? Math.min(endMs, watch?.failedMs ?? endMs) : endMs
}

/**
 * A program that restarts has a new key, and the failed one stays listed. Each later start replaces one failure, and a
 * replacement that fails needs its own. A watcher lists a failed target only while it is wanted, so none of those is replaced.
 */
const restarted = (all: readonly Seen[]): readonly Seen[] => {
  const failed = all.filter(
    ({ health, watch }) => isBroken(health) && health.is !== 'failing' && watch?.isObserved !== true,
  )
  if (failed.length === 0) return failed
  const starts = all.flatMap(({ health, record }) => (health.is === 'starting' ? [] : record.registeredAtMs))
  starts.sort((a, b) => a - b)
  let next = 0
  return failed
    .sort((a, b) => a.endMs - b.endMs)
    .filter(({ endMs }) => {
      while ((starts[next] ?? Number.POSITIVE_INFINITY) <= endMs) next++
      return next++ < starts.length
    })
}

/** A watcher that is gone keeps the old address of a container that another watcher has since seen at a new one. */
const moved = (all: readonly Observers[]): readonly Seen[] => {
  const writtenMs = new Map<string | undefined, number>()
  for (const [{ watch, health, record }] of all)
    if (watch?.place !== undefined && health.is !== 'unknown')
      writtenMs.set(watch.place, Math.max(writtenMs.get(watch.place) ?? 0, record.updatedAtMs))
  return all.flatMap(([best]) =>
    best.health.is === 'unknown' && (writtenMs.get(best.watch?.place) ?? 0) > best.endMs ? best : [],
  )
}
