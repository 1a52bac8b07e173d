/** Keeps nodes of different versions from disagreeing about data (V5, V6). */
import { type Decision, FEATURE_NAMES, type Feature, type NodeId } from '@rollcall/protocol'
import type { Notice } from '../engine/effects.ts'
import type { StoreOp } from '../ports/store.ts'
import { putFeatures } from '../state/rows.ts'
import type { RegistryState } from '../state/state.ts'

/** Records that data of the cluster depends on a feature. This is final. */
export const useFeature = (
  { state, store, notices }: { readonly state: RegistryState; readonly store: StoreOp[]; readonly notices: Notice[] },
  feature: Feature,
): void => {
  if (state.usedFeatures.has(feature)) return
  state.usedFeatures.add(feature)
  store.push(putFeatures([...state.usedFeatures]))
  notices.push({ type: 'feature_used', feature })
}

export const featuresOfDecision = ({ policy }: Decision): readonly Feature[] => (policy ? ['policy'] : [])

/** Returns the features among `names` that this version knows. */
export const knownFeatures = (names: readonly string[]): readonly Feature[] =>
  FEATURE_NAMES.filter((feature) => names.includes(feature))

/** Returns true for a member that is known to lack a feature of this version. */
export const isRefused = ({ members }: RegistryState, node: NodeId): boolean => {
  const supported = members.get(node)?.supported
  return supported !== undefined && !FEATURE_NAMES.every((feature) => supported.includes(feature))
}

/** Returns the features that this version lacks although most other members use them. One member cannot claim this alone. */
export const missedFeatures = ({ members }: RegistryState): readonly string[] => {
  if (members.size === 0) return []
  const reports = members.reporting()
  const unknown = reports.flatMap(({ report }) =>
    [...new Set(report.used)].filter((name) => !FEATURE_NAMES.some((known) => known === name)),
  )
  return [...new Set(unknown)].filter((name) => 2 * unknown.filter((one) => one === name).length > reports.length)
}
