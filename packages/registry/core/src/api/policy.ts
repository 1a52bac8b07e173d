/** Who may enter, as the policy of the cluster and the settings of this node say together (P7). */
import type { PolicySettings } from '@rollcall/protocol'
import type { EffectivePolicy } from '../decisions/policies.ts'

/**
 * After a start, a node may lack a policy that the others have (P9). It is then `unsure`, or `blank` while it has nothing that a
 * policy could hide.
 */
export type PolicyCertainty = 'sure' | 'blank' | 'unsure'

export interface ClusterPolicy {
  /** The same object until it changes. */
  readonly current: EffectivePolicy
  readonly certainty: PolicyCertainty
  /** Calls `listener` after `current` has changed, or is known to be outdated. It must neither throw nor block. Returns the unsubscribe function. */
  subscribe(listener: () => void): () => void
  /** Asks each member what its own file says. This node comes first. */
  ofNodes(): Promise<readonly { readonly name: string; readonly own: OwnSettings | undefined }[]>
}

export interface OwnSettings {
  /** What the node follows while the cluster has no policy. */
  readonly settings: PolicySettings
  /** Keys of those that are only defaults, and so give way to a policy. */
  readonly unset: readonly string[]
  /** The issuers whose keys the node reads from a file. */
  readonly keysInFiles: readonly string[]
}
