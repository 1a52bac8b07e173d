/** The id of a tool, `TEAM/SERVICE:TOOL`, and the instances that have that tool. */

import { decide, isShown, type NamedTool, toolOrUse, type Viewer } from '@rollcall/access'
import type { Principal } from '@rollcall/core'
import { type CatalogService, type EntityView, healthIn, isRouted, type Registry, titleOf } from '@rollcall/core'
import type { Failure } from '@rollcall/protocol'
import {
  AGENT_TOOL,
  fail,
  meaningOfTool,
  nearestName,
  ok,
  quoteText,
  type Result,
  type Tool,
  toolsIn,
} from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'
import { instancesOf, offline } from './route-call.ts'

export const ID_CHARS_MAX = 1_500

/** As objects, the lists take about ten times the memory. */
const PARSED_CHARS_MAX = 2 * 1024 * 1024

/** An instance, and its definition of a tool. They differ during a deployment. */
export interface Provider {
  readonly entity: EntityView
  readonly tool: Tool
}

/** Has the id of the service where its name means another one. */
export const prefixOf = ({ catalog }: Registry, service: CatalogService): string => {
  const meant = catalog.find(titleOf(service))
  return meant.ok && meant.value.id === service.id ? titleOf(service) : service.id
}

export const idOfTool = (registry: Registry, { service, name }: NamedTool): string =>
  `${prefixOf(registry, service)}:${name}`

/** By the hash of their content, so none can be out of date. */
const parsed = new LruMap<string, { readonly chars: number; readonly byName: ReadonlyMap<string, Tool> }>(
  PARSED_CHARS_MAX,
  { sizeOf: ({ chars }) => chars },
)

export const toolsOf = ({ record }: EntityView): ReadonlyMap<string, Tool> => {
  const { tools } = record.profile
  if (tools === undefined) return new Map()
  return parsed.getOrCompute(tools.hash, () => ({
    chars: tools.text.length,
    byName: new Map(toolsIn(tools).map((tool) => [tool.name, tool])),
  })).byName
}

const fingerprints = new WeakMap<Tool, string>()

/** Hashes a tool of `toolsOf` only at its first call. */
export const cachedFingerprint = (tool: Tool): string => {
  const fingerprint = fingerprints.get(tool) ?? meaningOfTool(tool)
  fingerprints.set(tool, fingerprint)
  return fingerprint
}

/**
 * Returns those that run. If none of the service does, it returns the others, the last one to run first.
 * @param viewer is offered a similar name if no instance has the tool.
 */
export const providersOf = (
  registry: Registry,
  { service, name }: NamedTool,
  viewer?: Viewer,
): Result<readonly [Provider, ...Provider[]]> => {
  const entities = instancesOf(registry, service)
  const [first, ...others] = entities.flatMap((entity) => {
    const tool = toolsOf(entity).get(name)
    return tool === undefined ? [] : [{ entity, tool }]
  })
  if (first !== undefined) return ok([first, ...others])
  const [last] = entities
  if (last === undefined || !isRouted(last))
    return offline(service, last, (last && healthIn(last).cause) ?? 'no instance runs')
  const meant = nearestName(
    name,
    [...toolsOf(last).keys()].filter((one) => viewer && isShown(registry, viewer, last, one)),
  )
  const hint = meant === undefined ? '' : `; did you mean ${quoteText(meant)}?`
  return fail('tool_not_found', `${titleOf(service)} has no tool ${quoteText(name)}${hint}`)
}

/** Returns a skill of an agent that the caller may use, if there is one. The agent is not told which skill was called. */
export const skillOf = (registry: Registry, service: CatalogService, caller: Principal): string | undefined => {
  // Also those that have stopped, because a task outlasts them.
  const entities = [...instancesOf(registry, service), ...registry.catalog.entities(service.id)]
  const agents = entities.filter(({ record }) => record.profile.callable?.agent === true)
  for (const agent of agents)
    for (const name of toolsOf(agent).keys()) if (decide(registry, caller, agent, toolOrUse(name)).ok) return name
  return agents[0] && ([...toolsOf(agents[0]).keys()][0] ?? AGENT_TOOL.onlyName)
}

/** Makes the name of an agent the id of one of its skills, and leaves the id of a tool as it is. */
export const withSkill = (registry: Registry, { id, caller }: { readonly id: string } & Viewer): string => {
  const found = registry.catalog.find(id)
  if (!found.ok) return id.includes(':') ? id : `${id}:${AGENT_TOOL.onlyName}`
  const skill = skillOf(registry, found.value, caller)
  return skill === undefined ? id : `${id}:${skill}`
}

/** Returns the failure for an id that names a service, where a tool was needed. */
export const lackOfTool = (
  registry: Registry,
  { id, caller }: { readonly id: string } & Viewer,
): Failure | undefined => {
  const found = registry.catalog.find(id)
  if (!found.ok) return undefined
  const [title, skill] = [titleOf(found.value), skillOf(registry, found.value, caller)]
  const advice =
    skill === undefined
      ? `${title} is no callable agent, so name one of its tools`
      : `${title} is an agent, so start a task, or name a skill such as ${skill}`
  return fail('validation_failed', `invalid id ${quoteText(id)}: expected SERVICE:TOOL; ${advice}`)
}
