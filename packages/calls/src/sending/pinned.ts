/** Requests that only one instance can serve, because it holds their session (R12) or their task (R14). */
import { type CatalogService, type EntityView, isFallback, isRouted, type Registry } from '@rollcall/core'
import {
  type Attempt,
  type CallFailure,
  holderOfTask,
  INSTANCE_GONE,
  type McpMessage,
  notRun,
} from '@rollcall/protocol'
import { instancesOf } from '../route-call.ts'
import type { Dispatcher } from './dispatch.ts'

export interface Pin {
  /** The end of the id of the instance. */
  readonly digits: string
  /** What the caller is told if that instance is gone. */
  readonly gone: CallFailure
  readonly tunnelWaitMs?: number
}

/** A caller who is told too early that its task is lost does the work again, so a tunnel has longer to move than for other calls. */
const TASK_TUNNEL_WAIT_MS = 10_000
const TASK_GONE = notRun(INSTANCE_GONE.code, INSTANCE_GONE.message)

/** An MCP server may have an argument `task` of its own. */
export const pinOfTask = ({ catalog }: Registry, service: CatalogService, message?: McpMessage): Pin | undefined => {
  const digits = message?.method === 'tools/call' ? holderOfTask(message.params.arguments) : undefined
  if (digits === undefined) return undefined
  const isAgent = catalog.entities(service.id).some(({ record }) => record.profile.callable?.agent === true)
  return isAgent ? { digits, gone: TASK_GONE, tunnelWaitMs: TASK_TUNNEL_WAIT_MS } : undefined
}

export const holderOf = ({ catalog }: Registry, service: CatalogService, { digits }: Pin): EntityView | undefined =>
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
  return held === undefined || (isFallback(held) && instancesOf(registry, service).some(isSpare)) ? pin.gone : result
}
