/** Why a request is refused, by which rule, and what would let it pass. */
import type { Failure, InForce, ServiceRule } from '@rollcall/protocol'

/** The log of calls shows these words. */
export type RefusalReason =
  | 'missing_scope'
  | 'not_selected'
  | 'not_offered'
  | 'not_allowed'
  | 'disabled'
  | 'other_watcher'
  | 'not_approved'
  | 'only_for_nodes'
  | 'guarded'

export interface Refusal extends Failure {
  readonly reason: RefusalReason
  /** Whole sentences, for whoever can change it. */
  readonly remedy: string
  /** Absent if the token or the offer of the instance decides. */
  readonly rule?: InForce<ServiceRule> | undefined
}

export const refusal = (reason: RefusalReason, message: string, remedy: string, rule?: Refusal['rule']): Refusal => ({
  ok: false,
  code: 'forbidden',
  message,
  details: { rule: reason },
  reason,
  remedy,
  rule,
})
