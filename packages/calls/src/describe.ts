import { type Principal, routable, titleOf } from '@rollcall/core'
import { safeUrl } from '@rollcall/http'
import { isReadOnly, type JsonObject, ok, type Result } from '@rollcall/protocol'
import type { Callability } from './callability.ts'
import { inOrderFor } from './route-call.ts'
import { idOfTool, parseToolId, providersOf } from './tool-id.ts'

/** Returns the definition at the instance that this caller would reach, or else the address of the server. */
export const describeTool = (callability: Callability, id: string, caller: Principal): Result<JsonObject> => {
  const { registry } = callability
  const named = parseToolId(registry, id)
  if (!named.ok) return named
  const providers = providersOf(registry, named.value)
  if (!providers.ok) return providers
  const allowed = inOrderFor(registry, caller, named.value, providers.value)
  const [routed] = routable(providers.value.map(({ entity }) => entity))
  const chosen = allowed.ok ? allowed.value[0] : providers.value.find(({ entity }) => entity.id === routed?.id)
  const { entity, tool } = chosen ?? providers.value[0]
  const { url, serviceEndpoint, transport, instructions } = entity.record.profile
  const { service } = named.value
  const { obstacle } = (allowed.ok && callability.faultAmong(allowed.value.map((one) => one.entity))) || {}
  return ok({
    id: idOfTool(registry, named.value),
    service: titleOf(service),
    service_state: registry.catalog.health(service.id)?.is,
    callable: allowed.ok && obstacle === undefined,
    read_only: isReadOnly(tool),
    tool,
    instructions,
    ...(obstacle && { reason: obstacle.cause, remedy: obstacle.remedy }),
    ...(!allowed.ok && { reason: allowed.message, url: safeUrl(serviceEndpoint ?? url) || undefined, transport }),
  })
}
