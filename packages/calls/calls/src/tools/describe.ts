import { concealed, isShown, isTextShown, lookUpTool, toolOrUse, type Viewer } from '@rollcall/access'
import { routable, titleOf } from '@rollcall/core'
import { safeUrl } from '@rollcall/http'
import { isReadOnly, type JsonObject, ok, type Result } from '@rollcall/protocol'
import type { Callability } from '../callability/callability.ts'
import { inOrderFor } from '../services/route-call.ts'
import { idOfTool, providersOf } from '../services/tool-id.ts'

/** Returns the definition at the instance that this caller would reach, or else the address of the server. */
export const describeTool = (callability: Callability, id: string, viewer: Viewer): Result<JsonObject> => {
  const [{ registry }, { caller }] = [callability, viewer]
  const named = lookUpTool(registry, id)
  const providers = named.ok ? providersOf(registry, named.value, viewer) : named
  if (!named.ok || !providers.ok) return concealed(registry, viewer, named, providers)
  const { service, name } = named.value
  const shown = providers.value.filter(({ entity }) => isShown(registry, viewer, entity, name))
  const allowed = inOrderFor(registry, caller, service, toolOrUse(name), providers.value)
  const [routed] = routable(shown.map(({ entity }) => entity))
  const chosen = (allowed.ok ? allowed.value[0] : shown.find(({ entity }) => entity.id === routed?.id)) ?? shown[0]
  if (chosen === undefined) return concealed(registry, viewer, named, allowed)
  const { entity, tool } = chosen
  const { url, serviceEndpoint, transport, instructions } = entity.record.profile
  const { obstacle } = (allowed.ok && callability.faultAmong(allowed.value.map((one) => one.entity))) || {}
  return ok({
    id: idOfTool(registry, named.value),
    service: titleOf(service),
    service_state: registry.catalog.health(service.id)?.is,
    callable: allowed.ok && obstacle === undefined,
    read_only: isReadOnly(tool),
    tool,
    instructions: isTextShown(registry, viewer, entity, instructions ?? '') ? instructions : undefined,
    ...(obstacle && { reason: obstacle.cause, remedy: obstacle.remedy }),
    ...(!allowed.ok && { reason: allowed.message, url: safeUrl(serviceEndpoint ?? url) || undefined, transport }),
  })
}
