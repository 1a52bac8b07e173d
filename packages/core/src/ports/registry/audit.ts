/** The audit chain of this node (A1). */
import type { NodeId } from '@rollcall/protocol'
import type { AuditLink } from '../../state/audit.ts'

export interface AuditChain {
  /** Returns links after number `after`, oldest first, at most `limit`. */
  links(options: { readonly after: number; readonly limit: number }): Promise<readonly AuditLink[]>
  /** Verifies the whole chain and asks the peers for the heads they remember. Reads the entire chain, in slices. */
  verify(): Promise<AuditReport>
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
  /** Peers that remember a head of this chain. */
  readonly witnesses: readonly NodeId[]
}
