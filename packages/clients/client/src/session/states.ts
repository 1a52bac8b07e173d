/** Inputs, actions and states of the session machine. */
import type { EntityId, GoodbyeReason, JsonObject, NodeId } from '@rollcall/protocol'
import type { Roster } from '../roster.ts'
import type { ActiveConnection } from './active-connection.ts'
import type { IsEnd, SessionEvent } from './events.ts'
import type { SessionEntity } from './frames.ts'

export interface MachineInit {
  readonly roster: Roster
  readonly entities: readonly SessionEntity[]
  /** Name and version of the program, for the log of the node. */
  readonly client: string
  /** Returns a number in [0, 1). */
  readonly random: () => number
  readonly healthOf: (id: EntityId) => JsonObject | undefined
  readonly isEnd?: IsEnd | undefined
}

export interface Now {
  readonly monotonicMs: number
  readonly wallMs: number
}

export type Input =
  | { readonly kind: 'start' }
  | { readonly kind: 'received'; readonly text: string }
  /** `code` is 0 without a close frame. `reason` then describes the failure. */
  | { readonly kind: 'lost'; readonly code: number; readonly reason: string }
  | { readonly kind: 'woken' }
  | {
      readonly kind: 'stop'
      readonly goodbye: boolean
      readonly evenIfNeverActive?: boolean
      readonly reason?: GoodbyeReason
    }
  | { readonly kind: 'beat_now' }
  | { readonly kind: 'change'; readonly changes: readonly Change[] }

/** Adds an entity to the session. With `goodbye`, it stays only until a node has acknowledged that. */
export interface Change {
  readonly entity: SessionEntity
  readonly goodbye: GoodbyeReason | undefined
}

export type Action =
  | { readonly kind: 'connect'; readonly url: string }
  | { readonly kind: 'send'; readonly text: string }
  /** Closes the connection and ignores later frames. */
  | { readonly kind: 'drop'; readonly code: number; readonly reason: string }
  | { readonly kind: 'emit'; readonly event: SessionEvent }

export interface Challenge {
  readonly node: NodeId
  readonly nonce: string
  /** Newest protocol version of the node. */
  readonly protocol: number
  readonly clockOffsetMs: number
  /** From the welcome. */
  readonly goodbyeReasons?: readonly string[] | undefined
}

export interface Beating {
  readonly name: 'beating'
  readonly challenge: Challenge
  readonly intervalMs: number
  readonly connection: ActiveConnection
}

export type State =
  | { readonly name: 'idle' | 'stopped' }
  | { readonly name: 'waiting'; untilMs: number }
  | {
      readonly name: 'connecting'
      deadlineMs: number
      challenge: Challenge | undefined
      /** Entities that did not fit into the first hello. */
      unannounced: readonly EntityId[]
      /** Entities that the node rejected. */
      readonly rejected: Set<EntityId>
    }
  | Beating
  | { readonly name: 'leaving'; readonly awaited: Set<EntityId>; deadlineMs: number }

/** Returns the monotonic time of the next deadline, or undefined if there is none. */
export const wakeAtMs = (state: State): number | undefined => {
  switch (state.name) {
    case 'idle':
    case 'stopped':
      return undefined
    case 'waiting':
      return state.untilMs
    case 'connecting':
    case 'leaving':
      return state.deadlineMs
    case 'beating':
      return state.connection.wakeAtMs
  }
}
