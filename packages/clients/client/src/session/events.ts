import type { EntityId, JsonObject, NodeId, Status } from '@rollcall/protocol'

/**
 * Events of a heartbeat session. Times are in milliseconds. `clockOffsetMs` is the node's clock minus the local clock.
 */
export type SessionEvent =
  /** The node accepted the session. The first heartbeat follows immediately. */
  | {
      readonly kind: 'connected'
      readonly url: string
      readonly node: NodeId
      readonly intervalMs: number
      readonly thresholdMs: number
      readonly clockOffsetMs: number
    }
  /**
   * The node accepted an entity into the session, again after each reconnect. `updatedAtMs` is the time of the latest
   * operation in its record there, or undefined if the node does not tell it.
   */
  | {
      readonly kind: 'served'
      readonly entityId: EntityId
      readonly url: string
      readonly updatedAtMs: number | undefined
    }
  /** The node accepted a heartbeat. */
  | {
      readonly kind: 'acked'
      readonly entityId: EntityId
      readonly beatMs: number
      readonly status: Status
      readonly nextExpectedMs: number
      readonly clockOffsetMs: number
    }
  /**
   * The node reported an error or sent an invalid frame. `final`: the session stops sending heartbeats for this entity.
   */
  | {
      readonly kind: 'error'
      readonly code: string
      readonly message: string
      readonly entityId: EntityId | undefined
      readonly final: boolean
      readonly details?: JsonObject
    }
  /** The node is stopping. The session moves to one of the other nodes. */
  | { readonly kind: 'moved'; readonly url: string; readonly nodes: readonly string[] }
  /** The connection closed or failed. The session retries at `nextUrl`. `code` is 0 without a close frame. */
  | {
      readonly kind: 'closed'
      readonly url: string
      readonly code: number
      readonly reason: string
      readonly nextUrl: string
      readonly retryInMs: number
    }
  /** The session ended after `stop()`, or after a final close code that `error` explains. */
  | { readonly kind: 'stopped'; readonly error: StopReason | undefined }

/** A `RollcallError`, or the `error` event of a session. */
export interface Refusal {
  readonly code: string
  readonly details?: JsonObject | undefined
}

/** Returns true if a refusal ends the entity. */
export type IsEnd = (refusal: Refusal, id: EntityId) => boolean

export interface StopReason {
  /** WebSocket close code, for example 4409. */
  readonly closeCode: number
  /** Name of the close code: `removed`, `superseded`, `deregistered`, `revoked` or `protocol_incompatible`. */
  readonly code: string
  readonly message: string
}

/** Formats an event as a log line. Returns undefined for events that are not logged. */
export const describeEvent = (event: SessionEvent): string | undefined => {
  switch (event.kind) {
    case 'connected':
      return `[heartbeat] connected to ${event.url}, sending a heartbeat every ${event.intervalMs / 1000} s`
    case 'served':
    case 'acked':
      return undefined
    case 'error':
      return `[heartbeat] ${event.code}: ${event.message}${event.entityId === undefined ? '' : ` (${event.entityId})`}`
    case 'moved':
      return `[heartbeat] ${event.url} is stopping`
    case 'closed':
      return `[heartbeat] disconnected from ${event.url} (${closeText(event)}), retrying in ${(event.retryInMs / 1000).toFixed(1)}s at ${event.nextUrl}`
    case 'stopped':
      return event.error === undefined
        ? '[heartbeat] stopped'
        : `[heartbeat] stopped: ${event.error.code} (${event.error.closeCode}): ${event.error.message}`
  }
}

const closeText = (event: { readonly code: number; readonly reason: string }): string =>
  [event.code === 0 ? '' : String(event.code), event.reason].filter((part) => part !== '').join(' ') || 'no close frame'
