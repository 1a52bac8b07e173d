/** Inputs of the step. They are already decoded, and their signatures verified. */
import type {
  Beat,
  Content,
  Delta,
  DeveloperId,
  EntityId,
  JsonObject,
  NodeId,
  NodeStatus,
  Operation,
  Report,
  ServiceIdentity,
  SignedDecision,
  SignedRule,
} from '@rollcall/protocol'
import type { Change } from '../audit/change.ts'

/** Identifies the caller that waits for the outcome of an event. The answer returns it. */
export type Token = unknown

export interface ConnectionChange {
  readonly id: EntityId
  readonly sessionId: number
  readonly isConnected: boolean
}

/** A signed operation of an owner. `change` goes into the audit chain if it is accepted. */
export type OperationInput = Operations & { readonly change?: Change | undefined }

type Operations =
  /** `contents`: the values that the operation names by their hashes, already validated. */
  | {
      readonly type: 'register'
      readonly token: Token
      readonly operation: Operation
      readonly contents?: readonly Content[]
    }
  /** `developerKey`: the key that verified the signature, if a developer signed. */
  | {
      readonly type: 'update' | 'deregister'
      readonly token: Token
      readonly id: EntityId
      readonly operation: Operation
      readonly developerKey?: Uint8Array
      readonly contents?: readonly Content[]
    }
  /** An operation of a developer on its own record. The operation itself may not contain `publicKey`. */
  | {
      readonly type: 'developer'
      readonly token: Token
      readonly id: DeveloperId
      readonly operation: Operation
      readonly publicKey: Uint8Array
    }
  /** Binds or releases the name of an entity. Signed by the developer whose proof is in the record. */
  | {
      readonly type: 'name'
      readonly token: Token
      readonly id: EntityId
      readonly operation: Operation
      readonly developerKey: Uint8Array
    }
  /** Creates, updates or removes a service. Signed by its owner. */
  | {
      readonly type: 'service'
      readonly token: Token
      readonly service: ServiceIdentity
      readonly operation: Operation
    }

export type RegistryInput =
  | OperationInput
  /** Sessions of this node are lost, have stopped answering, or answer again (U2). */
  | { readonly type: 'connections'; readonly changes: readonly ConnectionChange[] }
  | {
      readonly type: 'beat'
      readonly token: Token
      readonly id: EntityId
      readonly beat: Beat
      readonly sessionId: number
      readonly address: string
      readonly health?: JsonObject | undefined
    }
  /** Entries, beats and silences from a peer. */
  | {
      readonly type: 'deltas'
      readonly deltas: readonly Delta[]
      /** Origin of the gossip message, or the peer that responded. */
      readonly from: NodeId
      /** Only state received by gossip is known to all nodes (L3). `doubts`: missed goodbyes and suspicions (U6). */
      readonly source: 'gossip' | 'sync' | 'fetch' | 'doubts'
    }
  | {
      readonly type: 'status'
      readonly origin: NodeId
      readonly status: NodeStatus
      /** Time at which the certificate of the origin was issued. */
      readonly certifiedAtMs: number
      /** This node has a connection to the origin. */
      readonly isConnected: boolean
    }
  /** A connected peer sent its report (V4). */
  | { readonly type: 'report'; readonly peer: NodeId; readonly report: Report }
  /** A status shows that an earlier process of this node is still running (C8). */
  | { readonly type: 'duplicate_node'; readonly node: NodeId }
  /** A node has proved its id on a connection, with the certificate of neither this cluster key nor a retired one (C10f). */
  | { readonly type: 'new_key'; readonly node: NodeId }
  /** This node has caught up after its start (S4). */
  | { readonly type: 'ready' }
  /** Deletes dormant tombstones at the disk limit (T7). */
  | { readonly type: 'drop_dormant'; readonly ids: readonly EntityId[] }
  /** A complete sync with a peer has been applied. */
  | { readonly type: 'synced'; readonly peer: NodeId }
  /** A decision of the operator (C3). */
  | { readonly type: 'decision'; readonly decision: SignedDecision; readonly changes?: readonly Change[] | undefined }
  /** Changes of rules, made here or fetched from a peer (Q1). */
  | { readonly type: 'rules'; readonly rules: readonly SignedRule[]; readonly changes?: readonly Change[] | undefined }
  /** A change outside of the state, such as a mute, for the audit chain. */
  | { readonly type: 'change'; readonly change: Change }
  /** Removes a dead node from the list of members. It is listed again if it returns. */
  | { readonly type: 'forget'; readonly node: NodeId }
  | { readonly type: 'tick' }
  /** Saves members and the clock to disk. */
  | { readonly type: 'flush'; readonly isLast: boolean }
