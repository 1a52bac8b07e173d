/** Requests that only one instance can serve, because it holds their session (R12) or their task (R14). */

import { type CatalogService, type EntityView, isFallback, isRouted, type Registry } from '@rollcall/core'
import type { Result } from '@rollcall/protocol'
import {
  type Attempt,
  type CallFailure,
  GONE_BEFORE,
  objectAt,
  parseHandle,
  TASK_AWAY,
  taskStepOf,
} from '@rollcall/protocol'
import type { McpCall } from '../requests/request.ts'
import { instancesOf } from '../services/route-call.ts'
import { type Choice, choicesFor } from './choices.ts'
import type { Dispatcher } from './dispatch.ts'

export interface Pin {
  /** The end of the id of the instance. */
  readonly digits: string
  /** What the caller is told if that instance is gone. */
  readonly gone: CallFailure
  readonly tunnelWaitMs?: number
  /** Any instance of the service can open the id of this task, and serves it if its server has the task. */
  readonly mayMove?: boolean
}

/** A caller who is told too early that its task is lost does the work again, so a tunnel has longer to move than for other calls. */
const TASK_TUNNEL_WAIT_MS = 10_000

/** An MCP server may have an argument `task` of its own. */
export const pinOfTask = ({ catalog }: Registry, service: CatalogService, call: McpCall): Pin | undefined => {
  const [held, { message }] = [taskStepOf(call)?.id, call]
  const handle = message?.method === 'tools/call' && parseHandle(held ?? objectAt(message.params, 'arguments').task)
  if (!handle || (held === undefined && !catalog.entities(service.id).some(isAgent))) return undefined
  return {
    digits: handle.holder,
    gone: GONE_BEFORE,
    tunnelWaitMs: TASK_TUNNEL_WAIT_MS,
    mayMove: handle.seal !== undefined,
  }
}

export const isAgent = ({ record }: EntityView): boolean => record.profile.callable?.agent === true

/** Returns the instances to which a request may go, among them its holder for as long as that is connected. */
export const pinnedChoices = (
  registry: Registry,
  dispatcher: Dispatcher,
  { call, service, pin }: { readonly call: McpCall; readonly service: CatalogService; readonly pin: Pin },
): Result<readonly Choice[]> => {
  const holder = holderOf(registry, service, pin)
  if (holder !== undefined && (!pin.mayMove || dispatcher.isConnected(holder)))
    return choicesFor(registry, call, service, holder)
  if (!pin.mayMove) return pin.gone
  // An instance that has just started is not callable until it has read its server.
  const isOffered = instancesOf(registry, service).some(({ record }) => record.profile.callable !== undefined)
  return isOffered ? choicesFor(registry, call, service) : TASK_AWAY
}

const holderOf = ({ catalog }: Registry, service: CatalogService, { digits }: Pin): EntityView | undefined =>
  catalog.entities(service.id).find((entity) => entity.id.endsWith(digits) && isRouted(entity))

/** A watcher that was killed stays suspect for minutes. Its caller should not wait for it while another instance runs. */
export const unlessGone = <T>(
  registry: Registry,
  dispatcher: Dispatcher,
  { service, pin }: { readonly service: CatalogService; readonly pin: Pin | undefined },
  result: Attempt<T>,
): Attempt<T> => {
  if (result.ok || result.code !== 'agent_offline' || pin === undefined) return result
  const held = holderOf(registry, service, pin)
  const isSpare = (one: EntityView): boolean => one.id !== held?.id && dispatcher.isConnected(one)
  if (pin.mayMove) {
    const mayReturn = registry.catalog.entities(service.id).some(({ id }) => id.endsWith(pin.digits))
    if (mayReturn || !instancesOf(registry, service).some(isSpare)) return TASK_AWAY
    return pin.gone
  }
  return held === undefined || (isFallback(held) && instancesOf(registry, service).some(isSpare)) ? pin.gone : result
}
