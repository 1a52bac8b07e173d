/** Alerts as their routes call them. Only a full node with receivers has them. */
import type { Principal } from '@rollcall/core'
import type { FormatName } from '../formats/formats.ts'

export const MUTE_MAX_MS: number = 30 * 86_400_000
export const MUTE_REASON_CHARS_MAX = 200

export interface Alerts {
  /** Returns the receivers of this node. */
  receivers(): readonly ReceiverView[]
  /** Returns the latest deliveries of all nodes, newest first, with the events that this reader may see. */
  deliveries(limit: number, reader: Principal): readonly DeliveryView[]
  /** Returns the mutes that have not ended. */
  mutes(): readonly Mute[]
  /** Replaces the mute of a service. Resolves when the reachable nodes have it, and it is stored or the store has failed. */
  mute(service: string, of: Pick<Mute, 'name' | 'reason' | 'isOfAdmin'> & { readonly forMs: number }): Promise<Mute>
  /** Resolves with false if the service was not muted. */
  unmute(service: string): Promise<boolean>
  /** Returns true while changes are only in memory, because the store fails. */
  isStoreFailing(): boolean
  /** Sends a message once to the receivers with this name, or to all. Filters do not apply. */
  test(receiver: string | undefined): Promise<readonly DeliveryView[]>
}

/** Has no URL, because that can be a secret. */
export interface ReceiverView {
  readonly name: string
  readonly format: FormatName
  /** Names of the nodes that can send to it now, in the order of their turns. */
  readonly nodes: readonly string[]
  /** Ids and handles in its filters. */
  readonly teams: readonly string[]
  /** Events that it has not accepted yet. */
  readonly waiting: number
}

export interface DeliveryView {
  /** Id of the message. */
  readonly id: string
  readonly receiver: string
  readonly state: 'sending' | 'retrying' | 'delivered' | 'failed'
  readonly attempts: number
  /** Name of the node that made the last attempt, and the time of that attempt. */
  readonly node: string
  readonly atMs: number
  readonly nextAttemptMs: number | undefined
  readonly error: string | undefined
  readonly eventCount: number
  /** The first events of the message. */
  readonly events: readonly {
    readonly id: string
    readonly type: string
    readonly subject: string
    readonly text: string
  }[]
}

export interface Mute {
  readonly serviceId: string
  readonly name: string
  readonly reason: string
  readonly fromMs: number
  readonly untilMs: number
  readonly isOfAdmin?: boolean
}
