/** The audit chain of this node (A1). */
import type { DeveloperId, NodeId } from '@rollcall/protocol'
import type { AuditLink } from '../audit/chain.ts'
import type { Change, Deed } from '../audit/change.ts'
import type { KeptHead } from '../audit/kept-heads.ts'
import type { RequestContext } from './entities.ts'

export interface AuditChain {
  /** Returns links after number `after`, oldest first, at most `limit`. */
  links(options: { readonly after: number; readonly limit: number }): Promise<readonly AuditLink[]>
  /** Verifies the whole chain and asks the peers for the heads they remember. Reads the entire chain, in slices. */
  verify(): Promise<AuditReport>
  /** Returns the old heads that this node has kept of a peer's chain, the oldest first (A1b). */
  keptHeads(node: NodeId, sinceMs: number, limit: number): Promise<readonly KeptHead[]>
  /** Logs a change that is neither an operation nor a decision. Those log themselves. */
  record(deed: Deed, context: RequestContext): void
  /** Returns the changes that this node and the other members have accepted. */
  changes(filter: ChangeFilter): Promise<ChangeList>
}

export interface ChangeFilter {
  readonly sinceMs: number
  readonly limit: number
  readonly team?: DeveloperId | undefined
  readonly name?: string | undefined
  /** Subject of an actor. Selects those of its registrations that are still in effect. */
  readonly registeredBy?: string | undefined
}

export interface LoggedChange extends Change {
  readonly atMs: number
  /** The time that the change itself carries, such as that of a signed write. */
  readonly changedAtMs: number
  readonly node: { readonly id: NodeId; readonly name: string }
  /** Number of its link in the chain of that node. */
  readonly link: number
  /** Another node has accepted the change, and this is a copy of its record (A3). */
  readonly isCopy: boolean
}

export interface ChangeList {
  /** Newest first. */
  readonly changes: readonly LoggedChange[]
  readonly hasMore: boolean
  readonly unanswered: readonly LoggedChange['node'][]
}

export interface AuditReport {
  /** `tail_unwitnessed`: the chain is intact, but no peer remembers a head of it, so a truncated tail would go unnoticed. */
  readonly result: 'ok' | 'broken' | 'tail_unwitnessed'
  /** Number of the newest link. */
  readonly length: number
  /** Number of the oldest link held; earlier ones were pruned. */
  readonly oldest: number
  readonly firstBrokenId?: number
  readonly reason?: string
  /** If only old heads contradict the chain: when a peer last saw it as it was before. */
  readonly afterMs?: number
  /** Peers that remember a head of this chain. */
  readonly witnesses: readonly NodeId[]
}
