/** The rules of the cluster. The package `access` decides what they mean, and who may change them. */
import type { Failure, Result, RuleDraft } from '@rollcall/protocol'
import type { Deed } from '../audit/change.ts'
import type { Rules } from '../rules/rules.ts'
import type { Confirmation } from './cluster.ts'
import type { RequestContext } from './entities.ts'

export interface RuleBook extends Pick<Rules, 'get' | 'of' | 'all'> {
  readonly size: number
  /** Grows with each change of a rule, and with each decision of the operator, such as the removal of a team. */
  readonly version: number
  /** False after a start, until this node has the changes that it has missed. A full node stops waiting if it finds no peer. */
  readonly isCurrent: boolean
  /**
   * Signs and stores the changes that `plan` returns, all or none, and waits a moment for the other nodes. It calls `plan` once the
   * earlier changes of this node are in effect.
   */
  change(plan: () => Result<RulePlan>, context: RequestContext): Promise<Result<RuleOutcome>>
  /** Returns the failure that these changes would get for a limit. */
  excessOf(drafts: readonly RuleDraft[]): Failure | undefined
  /** Calls `listener` after `version` has grown. It must neither throw nor block. Returns the unsubscribe function. */
  subscribe(listener: () => void): () => void
}

export interface RulePlan {
  /** Results of `setRule` and `endRule`. Peers that catch up apply them in this order. */
  readonly drafts: readonly RuleDraft[]
  /** For the audit log. The bookkeeping of nodes has none. */
  readonly deeds: readonly Deed[]
}

export interface RuleOutcome extends Confirmation {
  /** Those of the plan, or none if there was nothing to change. */
  readonly deeds: readonly Deed[]
}
