/** Says which instances could take a request, and which of those allow its caller. */
import { type CatalogService, type EntityView, type Registry, titleOf } from '@rollcall/core'
import { calledTool, fail, Permit, type Result, type Tool } from '@rollcall/protocol'
import { asksForLogin } from '../logins/links.ts'
import { inOrderFor, instancesOf } from '../route-call.ts'
import { NOT_WHOLE, permitAt } from '../rules/verdict.ts'
import { type Provider, providersOf, toolsOf } from '../tool-id.ts'
import type { McpCall } from '../tools.ts'

export interface Choice {
  readonly entity: EntityView
  /** Its registered definition of the tool that a window calls. Without one, only the caller's session there may have the tool. */
  readonly tool?: Tool
}

type Choices = Result<readonly Choice[]>

/** @param holder the instance that has the session or the task, if the request names one. */
export const choicesFor = (
  registry: Registry,
  call: McpCall,
  service: CatalogService,
  holder?: EntityView,
): Choices => {
  const name = calledTool(call.message)
  const allowedOf = (choices: readonly Choice[]): Choices => {
    const able = choices.filter(({ entity }) => entity.id === (holder ?? entity).id)
    return inOrderFor(registry, call.caller, { service, name }, able)
  }
  const all = (): readonly Choice[] => instancesOf(registry, service).map((entity) => ({ entity }))
  if (call.session.kind === 'client') return allowedOf(all())
  if (name === undefined) {
    const offering = all().filter(({ entity }) => entity.record.profile.callable?.resources)
    if (offering.length === 0) return fail('forbidden', `the owner of ${titleOf(service)} offers only its tools`)
    const allowed = allowedOf(offering)
    const permit = allowed.ok && allowed.value[0] && permitAt(registry, call.caller, allowed.value[0].entity)
    return permit instanceof Permit && !permit.isWhole ? NOT_WHOLE : allowed
  }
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
