/** Lists the tools of one service that a caller may not call, with the reason that a call would get. */
import { currentAmong, type Decision, decide, decisionAmong, permitsAll, toolOrUse, USE } from '@rollcall/access'
import type { EntityView, Principal, Registry } from '@rollcall/core'
import type { CallState, RefusedTool } from '@rollcall/module'
import { toolsOf } from './tool-id.ts'

/** Takes the current instances of a service. Returns undefined if the caller may call all of their tools. */
export const usableTools = (
  registry: Registry,
  entities: readonly EntityView[],
  caller: Principal,
): CallState['tools'] => {
  if (entities.every((entity) => permitsAll(registry, decide(registry, caller, entity, USE), entity))) return undefined
  const refused = refusedTools(registry, entities, caller)?.length ?? 0
  const total = new Set(entities.flatMap((entity) => [...toolsOf(entity).keys()])).size
  return refused === 0 ? undefined : { allowed: total - refused, total }
}

/** Returns undefined if the caller may not use the service at all, because each tool would then have the same reason. */
export const refusedTools = (
  registry: Registry,
  entities: readonly EntityView[],
  caller: Principal,
): readonly RefusedTool[] | undefined => {
  const current = currentAmong(entities)
  if (!current.some((entity) => decide(registry, caller, entity, USE).ok)) return undefined
  const byTool = new Map<string, Decision[]>()
  for (const entity of current)
    for (const name of toolsOf(entity).keys())
      byTool.getOrInsert(name, []).push(decide(registry, caller, entity, toolOrUse(name)))
  return [...byTool].flatMap(([name, decisions]) => {
    const decision = decisionAmong(decisions)
    return decision?.ok === false ? { name, reason: decision.message } : []
  })
}
