/**
 * What the owner of an instance offers (R8, R12). A node asks about the offer in the record, and the watcher about its present one,
 * which may be newer. Watchers import this file alone, so it must not load the registry's packages.
 */
import { ALL_CALLERS, type Callable, cutText, methodHas } from '@rollcall/protocol'
import type { Permit } from './permit.ts'
import { type Refusal, refusal } from './refusal.ts'

export { fingerprintOfText, Permit } from './permit.ts'

const notOffered = (message: string, setting: string): Refusal =>
  refusal('not_offered', message, `Its owner decides that with \`${setting}\`, where the instance is started.`)

export const NOT_CALLABLE: Refusal = notOffered('its owner has not made it callable', 'callable')
const TOOL_NOT_OFFERED = notOffered('its owner does not offer this tool', 'callable.tools')
const ONLY_TOOLS = notOffered('the owner of this service offers only its tools', 'callable.resources')
const OUTLASTS = refusal(
  'not_offered',
  'this method would set up something that outlasts the request, and that no rule could end',
  'Poll for the events instead, or ask the owner for direct access to the server.',
)
const NOT_WHOLE = refusal(
  'not_allowed',
  'prompts and resources are only for callers who may use the whole service',
  'Allow or select the service without naming a tool.',
)
const UNKNOWN_METHOD = refusal(
  'not_approved',
  'the cluster requires approval, and nobody can approve what this method returns',
  'Only tools, prompts, resources and skills pass while approval is on.',
)

/** @param tool undefined asks for the use of the service at all. @param teams ids and names of the caller's teams. */
export const offerRefusal = (
  { allow, tools }: Callable,
  tool: string | undefined,
  teams: readonly string[],
): Refusal | undefined => {
  if (tool !== undefined && tools?.includes(tool) === false) return TOOL_NOT_OFFERED
  if (allow.some((entry) => entry === ALL_CALLERS || teams.includes(entry))) return undefined
  return notOffered(`its owner allows only callers of ${cutText(allow.join(', '), 200)}`, 'allow')
}

/**
 * A server would go on delivering to a webhook after the caller's token is revoked or the service is disabled, and no node could end that.
 * What `resources/subscribe` and `subscriptions/listen` deliver comes through a node, and ends there.
 */
const outlastsRequest = (method: string): boolean =>
  method !== 'resources/subscribe' &&
  /subscri|webhook|callback|pushnotif|register|schedul|trigger/i.test(method.replace(/[^a-z]/gi, '')) &&
  !/\/(?:list|get|delete|remove|cancel|unsubscribe|unregister)$/.test(method)

/** Returns why an MCP method does not pass. @param permit undefined if no rule concerns the service. */
export const methodRefusal = (callable: Callable, permit: Permit | undefined, method: string): Refusal | undefined => {
  if (methodHas(method, 'forTools')) return undefined
  if (callable.resources !== true) return ONLY_TOOLS
  if (outlastsRequest(method)) return OUTLASTS
  if (permit?.isWhole === false) return NOT_WHOLE
  return permit?.approved === undefined || methodHas(method, 'approvable') ? undefined : UNKNOWN_METHOD
}
