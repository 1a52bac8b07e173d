/** Whether calls of tools can pass (R13). The module `calls` derives it, and lists and alerts show it. */
import type { CatalogService, EntityView, Principal } from '@rollcall/core'
import type { LoginKind, ServiceId } from '@rollcall/protocol'

export interface CallsPort {
  /** Returns the full nodes that have left the cluster with their logs, the latest first. */
  goneNodes(): readonly { readonly nodeId: string; readonly name: string; readonly goneMs: number }[]
  /** Takes the entities of one service. Returns undefined if its team offers none of them. */
  stateOf(entities: readonly EntityView[], caller?: Principal): CallState | undefined
  /** The same for requests through the relay. Returns undefined unless the service is only exposed. */
  relayStateOf(entities: readonly EntityView[], caller?: Principal): CallState | undefined
  /** Takes the entities of one service. Returns undefined if the caller may not use it at all. */
  refusedTools(entities: readonly EntityView[], caller: Principal): readonly RefusedTool[] | undefined
  /** Returns the services that have a healthy instance, but to which no call passes. */
  blocked(): readonly BlockedService[]
  /** Returns true if a service runs, and neither this node nor a peer has a tunnel to any of its instances. */
  lacksTunnels(): boolean
  /** Returns the services with definitions that an admin has yet to approve. It reads all tools, so ask rarely. */
  awaitingApproval(): readonly UnapprovedService[] | 'off' | 'unknown'
  /** Returns true if another node could pass a call, so that the fault is in the view of this one. Never rejects. */
  passesAtPeers(service: ServiceId): Promise<boolean>
}

export interface RefusedTool {
  readonly name: string
  readonly reason: string
}

export interface UnapprovedService {
  readonly service: CatalogService
  /** Of tools, or a word such as `instructions`. */
  readonly names: readonly string[]
}

export type CallState = ({ readonly callable: true } | ({ readonly callable: false } & Obstacle)) & {
  /** Its instances allow different callers or tools, and no rule decides. */
  readonly warning?: string
  readonly login?: LoginKind
  /** Present if a caller was named. Such a state must not be kept for another one. */
  readonly allowed?: boolean
  /** Why it is not, in the words of `rollcall can`. */
  readonly refusal?: Pick<Obstacle, 'cause' | 'remedy'>
  /** Its calls would pass, but only to instances that are failing. */
  readonly failing?: boolean
  /** Present if it is allowed only some of the tools. */
  readonly tools?: { readonly allowed: number; readonly total: number }
}

export interface Obstacle {
  readonly reason: string
  readonly cause: string
  /** Whole sentences, for the team of the service. */
  readonly remedy: string
}

export interface BlockedService {
  readonly service: CatalogService
  readonly entities: readonly EntityView[]
  readonly obstacle: Obstacle
  /** Id of what is at fault: the service, or the tunnel that it shares with others. */
  readonly origin: string
}
