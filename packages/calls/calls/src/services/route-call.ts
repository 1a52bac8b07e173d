/** Chooses the instances to which a call may go, and their order (R10). */

import { hash } from 'node:crypto'
import { decide, decisionAmong, type Request } from '@rollcall/access'
import {
  type CatalogService,
  type EntityView,
  isRouted,
  type Principal,
  type Registry,
  routeRankOf,
  titleOf,
} from '@rollcall/core'
import { isoTime } from '@rollcall/http'
import type { Failure } from '@rollcall/protocol'
import { compareText, type EntityId, fail, ok, type Result } from '@rollcall/protocol'

/** Rendezvous hashing: every node sends a caller to the same instance, and only the callers of a lost one move. */
export const hashFor = ({ subject }: Principal, { id }: Pick<EntityView, 'id'>): string =>
  hash('sha256', `${id} ${subject}`)

/** The other watchers of an instance take the callers of one whose calls fail, and so soon know whether the server is at fault (H9). */
const rankOf = (caller: Principal, entity: EntityView, failing: ReadonlySet<EntityId>): string => {
  const group = `${Number(!isRouted(entity) || entity.record.profile.callable?.obstacle !== undefined)}${routeRankOf(entity)}`
  if (!isRouted(entity)) return group
  const others = failing.size === 0 ? [] : (entity.coObservers?.() ?? []).filter((id) => failing.has(id))
  return group + [entity.id, ...others].map((id) => hashFor(caller, { id })).sort()[0]
}

/** Returns true if the caller would go to this instance if all were healthy. */
export const belongsTo = (
  caller: Principal,
  instance: EntityView,
  choices: readonly { readonly entity: EntityView }[],
): boolean => {
  const own = hashFor(caller, instance)
  return choices.every(({ entity }) => hashFor(caller, entity) >= own)
}

/** Returns the instances that permit the request: healthy ones, then the last resorts, then those to which no call passes. */
export const inOrderFor = <Choice extends { readonly entity: EntityView }>(
  registry: Registry,
  caller: Principal,
  service: CatalogService,
  request: Request,
  choices: readonly Choice[],
): Result<readonly Choice[]> => {
  const decisions = choices.map(({ entity }) => decide(registry, caller, entity, request))
  const decision = decisionAmong(decisions)
  if (decision?.ok === false) {
    const what = request.kind === 'tool' ? `${titleOf(service)}:${request.name}` : titleOf(service)
    return fail(decision.code, `${what} cannot be called through a node: ${decision.message}`, decision.details)
  }
  const allowed = choices.filter((_, at) => decisions[at]?.ok)
  return ok(byRankFor(caller, allowed))
}

export const byRankFor = <Choice extends { readonly entity: EntityView }>(
  caller: Principal,
  choices: readonly Choice[],
): readonly Choice[] => {
  if (choices.length === 1) return choices
  const failing = new Set(choices.filter(({ entity }) => entity.isFailing).map(({ entity }) => entity.id))
  const ranked = choices.map((choice) => ({ choice, rank: rankOf(caller, choice.entity, failing) }))
  return ranked.sort((one, other) => compareText(one.rank, other.rank)).map(({ choice }) => choice)
}

/** Returns the instances that run. If none does, it returns the others, the last one to run first. */
export const instancesOf = ({ catalog }: Registry, service: CatalogService): readonly EntityView[] => {
  const all = catalog.entities(service.id).toSorted((one, other) => (other.lastBeatMs ?? 0) - (one.lastBeatMs ?? 0))
  return all.some(isRouted) ? all.filter(isRouted) : all
}

export const offline = (service: CatalogService, last: EntityView | undefined, why: string): Failure => {
  const at = last?.lastBeatMs === undefined ? null : isoTime(last.lastBeatMs)
  const beat = at === null ? '' : `; its last heartbeat was at ${at}`
  return fail('agent_offline', `${titleOf(service)} is offline: ${why}${beat}. The call was not sent`, {
    last_heartbeat: at,
  })
}

/** An instance whose server is down still has heartbeats, so the last one does not tell since when. */
export const withSince = ({ catalog }: Registry, service: CatalogService, failure: Failure): Failure => {
  const sinceMs = catalog.entities(service.id).some(isRouted) ? undefined : catalog.health(service.id)?.sinceMs
  if (sinceMs === undefined) return failure
  const since = isoTime(sinceMs)
  return fail(failure.code, `${failure.message}. It has been down since ${since}`, {
    ...failure.details,
    since,
  })
}
