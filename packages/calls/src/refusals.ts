/** Decides whether a caller may call a tool, and whether it is shown that tool. Every surface asks here (R8, Q4). */

import { allows, type CatalogService, type EntityView, type Principal, type Registry, titleOf } from '@rollcall/core'
import { isoTime, scopeDenial } from '@rollcall/http'
import { type CallEnvelope, type Failure, fail, offerDenial, Permit, type Result } from '@rollcall/protocol'
import { lastingSubjectOf } from './logins/ended.ts'
import { offerOf } from './offer.ts'
import { hasDefinitions } from './rules/definitions.ts'
import { permitAt, ruleDenial } from './rules/verdict.ts'

const NOT_CALLABLE = fail('forbidden', 'its owner has not made it callable')

export const callerDenial = (caller: Principal): Failure | undefined =>
  allows(caller, 'call') ? undefined : scopeDenial(caller, 'call', 'every call of a tool needs one')

/** Returns the ids of the teams of a caller, and the names of the managed ones. */
export const teamsOf = ({ cluster }: Registry, { teams }: Principal): readonly string[] =>
  teams.flatMap((id) => [id, cluster.teams.get(id)?.name ?? []].flat())

type CallerFields = Pick<CallEnvelope, 'caller' | 'callerName' | 'teams'>

/** What a watcher learns about a caller. */
export const callerFields = (registry: Registry, caller: Principal): CallerFields => ({
  caller: lastingSubjectOf(registry, caller),
  callerName: caller.note,
  teams: teamsOf(registry, caller),
})

/** An offer counts only under a managed team. */
export const isOffered = ({ cluster }: Registry, entity: EntityView): boolean =>
  cluster.teams.get(entity.record.developerId) !== undefined && offerOf(entity) !== undefined

/** Equal for callers to whom `callDenial` gives the same answers. */
export const rightsOf = (caller: Principal): string => `${allows(caller, 'call')} ${caller.teams}`

/** @param tool undefined asks for the use of the service at all. */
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
    ruleDenial(registry, caller, entity, tool) ??
    offerDenial(callable, tool, callable.allow.includes('callers') ? [] : teamsOf(registry, caller))
  )
}

/** Returns true for the denial of an instance that takes no call of anybody. It must not hide why the others refuse. */
export const isOfBystander = (denial: Failure | undefined): boolean =>
  denial === NOT_CALLABLE || denial?.details?.rule === 'other_watcher'

/** Who reads, and how much it is shown. */
export interface Viewer {
  readonly caller: Principal
  /** A reader of the API sees `all`, a model the `unrefused` tools, and one whose token may not read only the `usable` ones. */
  readonly sees: 'all' | 'unrefused' | 'usable'
}

export const isShown = (
  registry: Registry,
  { caller, sees }: Viewer,
  entity: EntityView,
  tool: string | undefined,
): boolean =>
  sees === 'all' || (sees === 'usable' ? callDenial : ruleDenial)(registry, caller, entity, tool) === undefined

/** Returns false if the viewer must not learn that a service or tool exists. */
export const mayKnow = (registry: Registry, viewer: Viewer, service: CatalogService, tool?: string): boolean =>
  viewer.sees !== 'usable' ||
  registry.catalog.entities(service.id).some((entity) => isShown(registry, viewer, entity, tool))

/** Takes a text of an instance that is no tool, such as its instructions. */
export const isTextShown = (
  registry: Registry,
  { caller, sees }: Viewer,
  entity: EntityView,
  text: string,
): boolean => {
  if (sees === 'all' || !hasDefinitions(entity)) return true
  const permit = permitAt(registry, caller, entity)
  return permit instanceof Permit && permit.shows(text)
}

const NOT_USABLE = fail('tool_not_found', 'no tool that you may use has this id; list the tools again')

/** Returns the failure as the viewer gets it. One that may not read cannot tell a refused tool from one that does not exist. */
export const concealed = (
  registry: Registry,
  viewer: Viewer,
  named: Result<{ readonly service: CatalogService; readonly name: string }>,
  result: Result<unknown>,
): Failure => {
  if (result.ok) return NOT_USABLE
  if (viewer.sees !== 'usable') return result
  const isKnown =
    named.ok && result.code !== 'tool_not_found' && mayKnow(registry, viewer, named.value.service, named.value.name)
  return isKnown ? result : NOT_USABLE
}

export const offline = (service: CatalogService, last: EntityView | undefined, why: string): Failure => {
  const at = last?.lastBeatMs === undefined ? null : isoTime(last.lastBeatMs)
  const beat = at === null ? '' : `; its last heartbeat was at ${at}`
  return fail('agent_offline', `${titleOf(service)} is offline: ${why}${beat}. The call was not sent`, {
    last_heartbeat: at,
  })
}
