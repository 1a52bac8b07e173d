/** Why a caller cannot call a tool. Search, description and call all ask here (R8). */
import { allows, type CatalogService, type EntityView, type Principal, type Registry, titleOf } from '@rollcall/core'
import { isoTime, scopeDenial } from '@rollcall/http'
import { type Failure, fail, offerDenial } from '@rollcall/protocol'
import { offerOf } from './offer.ts'

const NOT_CALLABLE = fail('forbidden', 'its owner has not made it callable')

export const callerDenial = (caller: Principal): Failure | undefined =>
  allows(caller, 'call') ? undefined : scopeDenial(caller, 'call', 'every call of a tool needs one')

/** Returns the ids of the teams of a caller, and the names of the managed ones. */
export const teamsOf = ({ cluster }: Registry, { teams }: Principal): readonly string[] =>
  teams.flatMap((id) => [id, cluster.teams.get(id)?.name ?? []].flat())

/** An offer counts only under a managed team. */
export const isOffered = ({ cluster }: Registry, entity: EntityView): boolean =>
  cluster.teams.get(entity.record.developerId) !== undefined && offerOf(entity) !== undefined

/** Equal for callers to whom `callDenial` gives the same answers. */
export const rightsOf = (caller: Principal): string => `${allows(caller, 'call')} ${caller.teams}`

export const callDenial = (
  registry: Registry,
  caller: Principal,
  entity: EntityView,
  tool: string | undefined,
): Failure | undefined => {
  const callable = isOffered(registry, entity) ? offerOf(entity)?.callable : undefined
  if (callable === undefined) return NOT_CALLABLE
  return (
    callerDenial(caller) ??
    offerDenial(callable, tool, callable.allow.includes('callers') ? [] : teamsOf(registry, caller))
  )
}

export const offline = (service: CatalogService, last: EntityView | undefined, why: string): Failure => {
  const at = last?.lastBeatMs === undefined ? null : isoTime(last.lastBeatMs)
  const beat = at === null ? '' : `; its last heartbeat was at ${at}`
  return fail('agent_offline', `${titleOf(service)} is offline: ${why}${beat}. The call was not sent`, {
    last_heartbeat: at,
  })
}
