/** Says which instances could take a request, and which of those allow its caller. */
import { type Request, toolOrUse } from '@rollcall/access'
import type { CatalogService, EntityView, Registry } from '@rollcall/core'
import { calledTool, type Result, type Tool } from '@rollcall/protocol'
import { asksForLogin } from '../logins/links.ts'
import type { McpCall } from '../requests/request.ts'
import { inOrderFor, instancesOf } from '../services/route-call.ts'
import { type Provider, providersOf, toolsOf } from '../services/tool-id.ts'

export interface Choice {
  readonly entity: EntityView
  /** Its registered definition of the tool that a window calls. Without one, only the caller's session there may have the tool. */
  readonly tool?: Tool
}

type Choices = Result<readonly Choice[]>

/** A client expects "method not found" for what a service lacks, so at the own address the watcher asks about methods. */
const requestOf = ({ session, message, asksFor }: McpCall, tool: string | undefined): Request => {
  if (asksFor !== undefined) return { kind: 'guard', name: tool ?? '' }
  return session.kind === 'window' && tool === undefined
    ? { kind: 'method', name: message?.method ?? '' }
    : toolOrUse(tool)
}

/** @param holder the instance that has the session or the task, if the request names one. */
export const choicesFor = (
  registry: Registry,
  call: McpCall,
  service: CatalogService,
  holder?: EntityView,
): Choices => {
  const name = calledTool(call.message)
  const request = requestOf(call, name)
  const allowedOf = (choices: readonly Choice[]): Choices => {
    const able = choices.filter(({ entity }) => entity.id === (holder ?? entity).id)
    return inOrderFor(registry, call.caller, service, request, able)
  }
  const all = (): readonly Choice[] => instancesOf(registry, service).map((entity) => ({ entity }))
  if (call.session.kind === 'client' || name === undefined) return allowedOf(all())
  const providers = providersOf(registry, { service, name }, call)
  if (providers.ok) return allowedOf(withLoginHolders(registry, service, providers.value))
  const allowed = providers.code === 'tool_not_found' ? allowedOf(all()) : providers
  return allowed.ok && allowed.value.length > 0 ? allowed : providers
}

/** A watcher at which no member of the team has logged in registers no tools, and may hold the caller's login all the same. */
const withLoginHolders = (
  registry: Registry,
  service: CatalogService,
  providers: readonly [Provider, ...Provider[]],
): readonly Choice[] => {
  const [{ entity: first, tool }] = providers
  if (!asksForLogin(first)) return providers
  const others = instancesOf(registry, service).filter((one) => asksForLogin(one) && toolsOf(one).size === 0)
  return [...providers, ...others.map((entity) => ({ entity, tool }))]
}
