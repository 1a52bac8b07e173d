import type { AlertFormat, Clock, Log, Mesh, Metrics, Random, Registry, RegistryState, Store } from '@rollcall/core'
import type { Delta, DeveloperId, EntityId, Label, NodeId } from '@rollcall/protocol'

export interface AlertsInit {
  readonly settings: AlertSettings
  /** Read only. */
  readonly state: RegistryState
  readonly registry: Pick<Registry, 'events' | 'tools' | 'cluster'>
  readonly handleOf: (team: DeveloperId) => string | undefined
  /** Returns an entry as a peer has it, without applying it; empty if it has none. Rejects if the peer does not answer. */
  readonly peek: (id: EntityId, peer: NodeId, timeoutMs: number) => Promise<readonly Delta[]>
  readonly mesh: Pick<Mesh, 'request' | 'connectedPeers'>
  readonly store: Store
  readonly clock: Clock
  readonly random: Random
  readonly log: Log
  readonly metrics: Metrics
  readonly post: Post
}

export interface AlertSettings {
  readonly nodeName: string
  readonly receivers: readonly ReceiverSettings[]
  /** Time for which an entity must be suspect, a node silent, or a service without instances. */
  readonly downAfterMs: number
  /** Time for which a recovery must last. */
  readonly upAfterMs: number
}

export interface ReceiverSettings {
  readonly name: string
  readonly url: string
  readonly format: AlertFormat
  /** `whsec_` and base64, several separated by spaces during a rotation. Empty for no signature. */
  readonly secret: string
  /** Ids or handles, of which one must match. Each empty list lets all events pass. */
  readonly teams: readonly string[]
  /** All must match. */
  readonly labels: readonly Label[]
  readonly types: readonly string[]
}

/** Sends JSON by HTTP and follows no redirect. Never rejects. */
export type Post = (request: PostRequest) => Promise<PostAnswer>

export interface PostRequest {
  readonly url: string
  readonly headers: Readonly<Record<string, string>>
  readonly body: string
  readonly signal: AbortSignal
}

/** `error` and `detail` contain no part of the URL. `detail` follows the status in a sentence. */
export type PostAnswer =
  | { readonly status: number; readonly retryAfter?: string | undefined; readonly detail?: string }
  | { readonly error: string }
