/** This node, the other members, and the operator's decisions about them. */
import type {
  DeveloperId,
  EntityId,
  EntryCounts,
  NodeId,
  NodeMode,
  Problem,
  Result,
  SignedAuditHead,
  SignedDecision,
  SignedRule,
} from '@rollcall/protocol'
import type { AuditHead } from '../audit/chain.ts'
import type { Ban } from '../decisions/decisions.ts'
import type { ManagedTeams } from '../decisions/teams.ts'
import type { ClusterToken, ClusterTokens } from '../decisions/tokens.ts'
import type { RequestContext } from './entities.ts'
import type { ClusterPolicy } from './policy.ts'
import type { ProblemKind } from './problems.ts'
import type { SearchModel } from './search.ts'

/**
 * What a node must be ready for. It accepts `sessions` before its index is complete, and `reads`, which are searches and
 * lists, while it is draining.
 */
export type NodeUse = 'everything' | 'sessions' | 'reads'

export interface Cluster {
  readonly nodeId: NodeId
  self(): NodeView
  view(): ClusterView
  /** Compares the entries of this node with those of the connected ones. Recent results are reused. */
  compare(): Promise<Comparison>
  /** Tells whether this node is ready for this use, by default for everything, and if not, why. */
  readiness(use?: NodeUse): { readonly ready: true } | { readonly ready: false; readonly reason: string }
  /** URLs of the nodes that serve requests, for failover; this node's own URL comes last. */
  urls(): readonly string[]
  /**
   * Applies a decision signed with the cluster key (C3). Durable when it resolves; the other nodes learn of it within
   * seconds. Fails with `signature_invalid` for any other key.
   */
  decide(decision: Uint8Array, context?: RequestContext): Promise<Result<SignedDecision>>
  /** Waits a moment for the connected nodes to store all decisions that this node has. */
  confirmation(): Promise<Confirmation>
  readonly policy: ClusterPolicy
  readonly tokens: Pick<
    ClusterTokens,
    | 'admit'
    | 'childrenOf'
    | 'revocationOf'
    | 'find'
    | 'get'
    | 'isRevoked'
    | 'list'
    | 'successorsOf'
    | 'withPredecessors'
  > & {
    /** Notes that a request had this token, so that the node warns before it expires. */
    noteUse(token: ClusterToken): void
    /** Returns the tokens that expire soon, and that this node or a connected one has seen lately. */
    expiring(): readonly ClusterToken[]
  }
  /** Notes that a request from this address was refused because it had no token. */
  noteTokenless(address: string): void
  /** Returns the problems of all nodes, the errors first (S6). */
  problems(): readonly Problem[]
  /**
   * Adds a problem of this node that only a part outside the runtime can know of. The node calls `find` about once a second.
   * It returns the detail for the sentence of the kind, or undefined while all is well.
   */
  watchFor(kind: ProblemKind, find: () => string | undefined): void
  readonly teams: Pick<ManagedTeams, 'get' | 'list' | 'denial'>
  /** Returns the managed team of the entity that has this key, or else the developer that has it. */
  developerOfKey(publicKey: Uint8Array): DeveloperId
  /** Returns true if the operator has removed or banned a developer since this time. */
  voids(developer: DeveloperId, timeMs: number): boolean
  /** False after a start, until this node is ready or has the decisions and rules of a ready peer. It may lack revocations. */
  knowsRevocations(): boolean
  /** Returns all that the cluster key has signed or admitted, as this node has it. */
  control(): Result<Control>
  isClusterKey(publicKey: Uint8Array): boolean
  /** Returns true for another node of the cluster. */
  isMember(node: NodeId): boolean
  /** Returns the current bans, newest first. */
  bans(): readonly Ban[]
  /**
   * Removes a node from the list of this node. Durable when it resolves. Fails with `not_found` for an unknown node, and
   * with `validation_failed` for one that is not dead.
   */
  forget(node: NodeId): Promise<Result<NodeId>>
}

/** What a new cluster key must sign again (C10a). */
export interface Control {
  readonly clusterKey: Uint8Array
  readonly decisions: readonly SignedDecision[]
  readonly rules: readonly SignedRule[]
  /** Why this node may lack something, or a member could not take a handover. */
  readonly doubts: readonly string[]
  /** Finds when this node first logged a decision or a member, by its id. Unlike a decision's date, a thief cannot choose that. */
  arrivalsMs(): Promise<ReadonlyMap<string, number>>
}

/** How far a change has spread (C3c). */
export interface Confirmation {
  /** Names of the members that have not confirmed it. They fetch it when they can. */
  readonly unconfirmed: readonly string[]
  /** Number of the full nodes that have it on disk, this one included. */
  readonly stored: number
  readonly fullNodes: number
}

export interface NodeView {
  readonly id: NodeId
  readonly name: string
  readonly url: string
  readonly mode: NodeMode
  readonly version: string
  readonly startedAtMs: number
  readonly counts: EntryCounts
  /** Deregistrations that were purged and exist only on disk (T4). */
  readonly dormant: number
  /** Hexadecimal. */
  readonly digest: string
  /** The node accepts no more registrations (B3). */
  readonly full: boolean
}

export interface ClusterNodeView extends Omit<NodeView, 'startedAtMs'> {
  readonly self: boolean
  readonly state: 'alive' | 'suspect' | 'dead'
  readonly ready: boolean
  readonly lastSeenMs: number
  /** Its clock minus ours when last heard, in milliseconds; includes the network delay. */
  readonly clockOffsetMs: number
  readonly roundTripMs: number | undefined
  /** Active entities that sent their latest heartbeats to this node; undefined while they are counted. */
  readonly attached: number | undefined
  readonly connected: boolean
  /** The newest head of its audit chain that it signed for this node; for this node, the head of its own chain (A1). */
  readonly auditHead: AuditHead | SignedAuditHead | undefined
}

export interface ClusterView {
  /** The verdicts and sentences below all derive from these. */
  readonly problems: readonly Problem[]
  /** All reachable nodes have the same entries, rules, tokens and policy (S3). */
  readonly converged: boolean
  /** The texts of the problems that are not in `warnings`. */
  readonly reasons: readonly string[]
  /** Age of the oldest change that this node or a reachable one may still lack (S3b). */
  readonly lagMs: number
  /** Members from which no status arrives. Their changes may be missing here, even if the others have converged (S3c). */
  readonly missing: readonly NodeId[]
  /** No member is missing. False also for a node that reaches none of its addresses and does not know whose they are. */
  readonly whole: boolean
  readonly warnings: readonly ClusterWarning[]
  /** No problem is an error. */
  readonly healthy: boolean
  readonly nodes: readonly ClusterNodeView[]
  /** That of this node. */
  readonly searchModel?: SearchModel | undefined
  readonly tokenless: readonly TokenlessCallers[]
}

/** The addresses that one node has lately refused for lack of a token. */
export interface TokenlessCallers {
  readonly node: string
  readonly addresses: readonly string[]
}

export interface ClusterWarning extends Pick<Problem, 'kind' | 'nodes'> {
  /** One sentence with the cause and the remedy. */
  readonly text: string
}

export interface Comparison {
  readonly atMs: number
  /** Nodes that were compared, this one first. The others did not answer. */
  readonly nodes: readonly NodeId[]
  /** False if more entries may differ than are listed. */
  readonly complete: boolean
  readonly differences: readonly Difference[]
}

/** An entity or developer that is not the same on all compared nodes. */
export interface Difference {
  readonly id: EntityId
  /** Empty if no node has a record. */
  readonly name: string
  readonly replicas: readonly Replica[]
}

/** State of one entry on one node. */
export interface Replica {
  readonly node: NodeId
  readonly status: 'active' | 'inactive' | 'registered' | 'deregistered' | 'missing'
  /** Time of the latest operation; undefined if the entry is missing. */
  readonly changedAtMs: number | undefined
}
