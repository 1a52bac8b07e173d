/** What lists and searches show to a reader. It follows from the decisions that its calls would get. */
import type { CatalogService, EntityView, Principal } from '@rollcall/core'
import { type Failure, fail, type Result } from '@rollcall/protocol'
import { decide, decideByRules, toolOrUse } from './decide.ts'
import { hasDefinitions } from './definitions.ts'
import type { Snapshot } from './snapshot.ts'

/** Who reads, and how much it is shown. */
export interface Viewer {
  readonly caller: Principal
  /** A reader of the API sees `all`, a model the `unrefused` tools, and one whose token may not read only the `usable` ones. */
  readonly sees: 'all' | 'unrefused' | 'usable'
}

/** Returns true if `isShown` is true for every tool, so that a search need not ask. */
export const seesEverything = ({ rules }: Snapshot, { caller, sees }: Viewer): boolean =>
  sees === 'all' || (sees === 'unrefused' && rules.size === 0 && caller.tools === undefined)

export const isShown = (
  snapshot: Snapshot,
  { caller, sees }: Viewer,
  instance: EntityView,
  tool: string | undefined,
): boolean => {
  if (sees === 'all') return true
  if (sees === 'usable') return decide(snapshot, caller, instance, toolOrUse(tool)).ok
  return decideByRules(snapshot, caller, instance, tool).ok
}

/** Returns false if the viewer must not learn that a service or tool exists. */
export const mayKnow = (snapshot: Snapshot, viewer: Viewer, service: CatalogService, tool?: string): boolean =>
  viewer.sees !== 'usable' ||
  snapshot.catalog.entities(service.id).some((instance) => isShown(snapshot, viewer, instance, tool))

/** Takes a text of an instance that is no tool, such as its instructions. */
export const isTextShown = (
  snapshot: Snapshot,
  { caller, sees }: Viewer,
  instance: EntityView,
  text: string,
): boolean => {
  if (sees === 'all' || !hasDefinitions(instance)) return true
  const decision = decideByRules(snapshot, caller, instance, undefined)
  return decision.ok && decision.shows(text)
}

export const NOT_USABLE: Failure = fail('tool_not_found', 'no tool that you may use has this id; list the tools again')

/** Returns the failure as the viewer gets it. One that may not read cannot tell a refused tool from one that does not exist. */
export const concealed = (
  snapshot: Snapshot,
  viewer: Viewer,
  named: Result<{ readonly service: CatalogService; readonly name: string }>,
  result: Result<unknown>,
): Failure => {
  if (result.ok) return NOT_USABLE
  if (viewer.sees !== 'usable') return result
  const isKnown =
    named.ok && result.code !== 'tool_not_found' && mayKnow(snapshot, viewer, named.value.service, named.value.name)
  return isKnown ? result : NOT_USABLE
}
