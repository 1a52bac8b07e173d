/**
 * Answers an editor in place of a server that would refuse its person. An editor gives up a server whose greeting fails, and
 * would need a restart after the login. It gets no session, so its later requests go to whichever watcher has the login by then.
 */
import { decide, toolOrUse } from '@rollcall/access'
import { type CatalogService, type Principal, type Registry, titleOf } from '@rollcall/core'
import {
  errorTo,
  type Failure,
  HANDSHAKE_VERSION,
  isRequest,
  isStateless,
  type JsonObject,
  type McpMessage,
  ownCapabilities,
  RPC_CODE,
  responseTo,
  type Tool,
} from '@rollcall/protocol'
import type { NodeFrame } from '../requests/request.ts'
import { instancesOf } from '../services/route-call.ts'
import { toolsOf } from '../services/tool-id.ts'

/** Whether the server has more than tools is not known before the login. */
const CAPABILITIES = ownCapabilities((method) => /^(?:tools|subscriptions)\//.test(method))

interface Asked {
  readonly caller: Principal
  readonly service: CatalogService
  readonly message: McpMessage
}

/** Returns undefined for a request that only the server can answer. @param refusal that of the watcher, with the link. */
export const standIn = (registry: Registry, asked: Asked, refusal: Failure): NodeFrame | undefined => {
  const { message } = asked
  if (!isRequest(message)) return { head: { statusCode: 202, headers: {} }, outcome: 'ok' }
  const result = isStateless(message) ? undefined : resultFor(registry, asked, refusal)
  // Nobody knows yet whether the server speaks the revision without a handshake, so the client is to try the other.
  const text =
    message.method === 'server/discover'
      ? errorTo(message, RPC_CODE.methodNotFound, `Method not found: ${refusal.message}`)
      : result && responseTo(message, 'result', JSON.stringify(result))
  const head = { statusCode: 200, headers: { 'content-type': 'application/json' } }
  return text === undefined ? undefined : { head, body: Buffer.from(text), outcome: 'ok' }
}

const resultFor = (registry: Registry, asked: Asked, refusal: Failure): JsonObject | undefined => {
  const { method, params } = asked.message
  if (method === 'ping' || method === 'logging/setLevel') return {}
  if (method === 'tools/list') return { tools: permittedTools(registry, asked) }
  if (method !== 'initialize') return undefined
  const wanted = params.protocolVersion
  return {
    protocolVersion: typeof wanted === 'string' && wanted < HANDSHAKE_VERSION ? wanted : HANDSHAKE_VERSION,
    capabilities: CAPABILITIES,
    serverInfo: { name: titleOf(asked.service), version: '' },
    // Without a tool to call, the model would never see the link.
    ...(permittedTools(registry, asked).length === 0 && { instructions: refusal.message }),
  }
}

const permittedTools = (registry: Registry, { caller, service }: Asked): readonly Tool[] => {
  const tools = new Map<string, Tool>()
  for (const entity of instancesOf(registry, service))
    for (const [name, tool] of toolsOf(entity))
      if (!tools.has(name) && decide(registry, caller, entity, toolOrUse(name)).ok) tools.set(name, tool)
  return [...tools.values()]
}

/** Calls the listener when the registry has other tools of a service, as after its first login. Returns the function that ends this. */
export const onToolsOf = (
  { catalog, events }: Registry,
  service: CatalogService,
  listener: () => void,
): (() => void) => {
  const stampNow = (): string =>
    [...new Set(catalog.entities(service.id).map(({ record }) => record.profile.tools?.hash))].sort().join()
  const stamp = stampNow()
  return events.subscribe({
    listener: ({ entityId }) => {
      if (entityId !== undefined && catalog.of(entityId)?.id === service.id && stampNow() !== stamp) listener()
    },
  })
}
