/** Chooses the instances to which a call may go, and their order (R10). */

import { createHash } from 'node:crypto'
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
import { compareText, fail, ok, type Result } from '@rollcall/protocol'

/** Rendezvous hashing: every node sends a caller to the same instance, and only the callers of a lost one move. */
export const hashFor = ({ subject }: Principal, entity: EntityView): string =>
  createHash('sha256').update(`${entity.id} ${subject}`).digest('hex')

const rankOf = (caller: Principal, entity: EntityView): string =>
  `${Number(!isRouted(entity) || entity.record.profile.callable?.obstacle !== undefined)}${routeRankOf(entity)}` +
  (isRouted(entity) ? hashFor(caller, entity) : '')

/** Returns the instances that permit the request: healthy ones, then suspects, then those to which no call passes. */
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
  const ranked = choices.map((choice) => ({ choice, rank: rankOf(caller, choice.entity) }))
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
