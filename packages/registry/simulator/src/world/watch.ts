import type { MeshProtocol, RegistryEvent, Topic, ValidationResult } from '@rollcall/core'
import type { EntityId, Entry, NodeId, Status } from '@rollcall/protocol'
import type { SimNode } from './sim-node.ts'

/** End of a process. `lostBatches` is the number of lost unsynced batches. */
export interface End {
  readonly how: 'stop' | 'crash'
  readonly lostBatches: number
}

/**
 * Receives events of the simulated nodes. Checkers, trace and ledger are watchers. Watchers must not modify the state.
 */
export interface Watcher {
  /** A process has loaded its store and is about to accept requests. */
  started?(node: SimNode): void
  ended?(node: SimNode, end: End): void
  /** The disk of a node was wiped or restored from a backup while the node was down. */
  diskReplaced?(node: SimNode, how: 'wiped' | 'restored'): void
  /** An entry changed in the memory of a node. */
  changed?(node: SimNode, id: EntityId, before: Entry | undefined, after: Entry): void
  /** An entry was removed from the memory of a node. */
  removed?(node: SimNode, id: EntityId): void
  /** The connection of a node to a peer opened or closed. */
  linked?(node: SimNode, peer: NodeId, isOpen: boolean): void
  /** A node emitted a registry event. */
  observed?(node: SimNode, event: RegistryEvent): void
  /** An entity is about to send the first beat of a session. */
  connected?(node: SimNode, id: EntityId): void
  /** A node accepted a beat. */
  beatAccepted?(node: SimNode, id: EntityId, status: Status): void
  /** A node is about to publish a message. */
  published?(node: SimNode, topic: Topic, message: Uint8Array): void
  /** A node responded to a request of a peer. */
  answered?(node: SimNode, protocol: MeshProtocol, body: Uint8Array, answer: Uint8Array): void
  validated?(node: SimNode, topic: Topic, message: Uint8Array, from: NodeId, verdict: ValidationResult): void
  /** A malicious peer sent a message about an entity. */
  attacked?(id: EntityId, kind: string): void
  /** A node logged a warning or an error. */
  logged?(node: SimNode, level: 'warn' | 'error', message: string, fields: Readonly<Record<string, unknown>>): void
}
