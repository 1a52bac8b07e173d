/** The changes of tokens, rules and policies that the workloads have asked for. The checkers compare them with what the nodes hold. */
import type { Disable, PolicySettings, SignedChild } from '@rollcall/protocol'
import type { SimNode } from './sim-node.ts'

/** A parent, and all that was asked for it at any node. */
export interface Family {
  readonly id: string
  /** Those that a node has acknowledged. */
  readonly children: SignedChild[]
  readonly successors: { readonly id: string; readonly keptChildren: readonly string[] }[]
  readonly revocations: TokenRevocation[]
}

export interface TokenRevocation {
  /** The parent, or one of its children. */
  readonly id: string
  readonly isAcknowledged: boolean
  /** The successors and children that its node knew of. */
  readonly known: readonly string[]
}

export interface RuleChange {
  readonly rule: Disable
  /** Otherwise it enables. */
  readonly disables: boolean
  readonly node: SimNode
  /** The earlier changes of this rule that its node knew, directly or through a later one. */
  readonly seen: ReadonlySet<RuleChange>
  isAcknowledged: boolean
}

export interface PolicyApplication {
  readonly id: string
  readonly settings: PolicySettings
  readonly replaces: readonly string[]
  readonly node: SimNode
  isAcknowledged: boolean
}
