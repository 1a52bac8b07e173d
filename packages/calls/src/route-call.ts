/** Chooses the instances to which a call may go, and their order (R10). */

import { createHash } from 'node:crypto'
import { type EntityView, isRouted, type Principal, type Registry, routeRankOf, titleOf } from '@rollcall/core'
import { compareText, fail, ok, type Result } from '@rollcall/protocol'
import { callDenial } from './refusals.ts'
import type { NamedTool, Provider } from './tool-id.ts'

/** Rendezvous hashing: every node sends a caller to the same instance, and only the callers of a lost one move. */
const rankOf = ({ subject }: Principal, entity: EntityView): string =>
  routeRankOf(entity) + (isRouted(entity) ? createHash('sha256').update(`${entity.id} ${subject}`).digest('hex') : '')

/** Returns the providers that allow the caller: healthy ones, then suspects, then those that get no calls. */
export const inOrderFor = (
  registry: Registry,
  caller: Principal,
  { service, name }: NamedTool,
  providers: readonly Provider[],
): Result<readonly Provider[]> => {
  const denials = providers.map(({ entity }) => callDenial(registry, caller, entity, name))
  const [denial] = denials
  if (denial !== undefined && !denials.includes(undefined))
    return fail(
      denial.code,
      `${titleOf(service)}:${name} cannot be called through a node: ${denial.message}`,
      denial.details,
    )
  const allowed = providers.filter((_, at) => denials[at] === undefined)
  const ranked = allowed.map((provider) => ({ provider, rank: rankOf(caller, provider.entity) }))
  return ok(ranked.sort((one, other) => compareText(one.rank, other.rank)).map(({ provider }) => provider))
}
