/** Chooses the instances to which a call may go, and their order (R10). */

import { createHash } from 'node:crypto'
import {
  type CatalogService,
  type EntityView,
  isRouted,
  type Principal,
  type Registry,
  routeRankOf,
  titleOf,
} from '@rollcall/core'
import { compareText, fail, ok, type Result } from '@rollcall/protocol'
import { callDenial, isOfBystander } from './refusals.ts'

/** Rendezvous hashing: every node sends a caller to the same instance, and only the callers of a lost one move. */
const rankOf = ({ subject }: Principal, entity: EntityView): string =>
  `${Number(!isRouted(entity) || entity.record.profile.callable?.obstacle !== undefined)}${routeRankOf(entity)}` +
  (isRouted(entity) ? createHash('sha256').update(`${entity.id} ${subject}`).digest('hex') : '')

/**
 * Returns the instances that allow the caller: healthy ones, then suspects, then those to which no call passes.
 * @param name of the tool. Undefined asks for the use of the service at all.
 */
export const inOrderFor = <Choice extends { readonly entity: EntityView }>(
  registry: Registry,
  caller: Principal,
  { service, name }: { readonly service: CatalogService; readonly name: string | undefined },
  choices: readonly Choice[],
): Result<readonly Choice[]> => {
  const denials = choices.map(({ entity }) => callDenial(registry, caller, entity, name))
  const denial = denials.find((one) => !isOfBystander(one)) ?? denials[0]
  const what = name === undefined ? titleOf(service) : `${titleOf(service)}:${name}`
  if (denial !== undefined && !denials.includes(undefined))
    return fail(denial.code, `${what} cannot be called through a node: ${denial.message}`, denial.details)
  const allowed = choices.filter((_, at) => denials[at] === undefined)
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
