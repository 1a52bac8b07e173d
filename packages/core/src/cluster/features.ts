/** Decides which features the cluster may use, so that nodes of different versions never disagree about data (V5, V6). */
import {
  type Decision,
  type Failure,
  FEATURE_NAMES,
  FEATURES,
  type Feature,
  fail,
  isBookkeeping,
  type NodeId,
  type RuleKey,
  tokenRevokedBy,
} from '@rollcall/protocol'
import type { Notice } from '../engine/effects.ts'
import type { StoreOp } from '../ports/store.ts'
import { putFeatures } from '../state/rows.ts'
import type { RegistryState } from '../state/state.ts'
import { type Member, nodeName } from './members.ts'

/** Returns the nodes that keep a feature from being used: those without it, and those whose features are unknown. */
export const nodesWithout = (state: RegistryState, feature: Feature): readonly NodeId[] => {
  if (state.usedFeatures.has(feature)) return []
  const lacking = [...state.members.all()].filter(({ supported }) => supported?.includes(feature) !== true)
  return [...lacking.map(({ id }) => id), ...state.members.unheardOf()]
}

/** Like `nodesWithout`, but allocates nothing: it runs for each entry of a peer. */
export const isUsable = ({ usedFeatures, members }: RegistryState, feature: Feature): boolean => {
  if (usedFeatures.has(feature)) return true
  for (const { supported, report } of members.all()) {
    if (supported?.includes(feature) !== true) return false
    if (report?.missing.some((id) => members.isUnheardOf(id))) return false
  }
  return true
}

/** Returns the failure of a request that needs a feature which cannot be used yet, or undefined. */
export const featureProblem = (state: RegistryState, feature: Feature): Failure | undefined => {
  const nodes = nodesWithout(state, feature)
  if (nodes.length === 0) return undefined
  const names = nodes.map((id) => nodeName(id, state.members.get(id))).join(', ')
  return fail('feature_unavailable', `not all nodes support ${FEATURES[feature]}; upgrade or forget ${names}`, {
    feature,
    nodes,
  })
}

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

export const featuresOfDecision = ({ grant, team, policy, rekey }: Decision): readonly Feature[] =>
  ([grant && 'tokens', team && 'teams', policy && 'policy', (rekey ?? grant?.replaces) && 'keys'] as const).filter(
    (feature) => feature !== undefined,
  )

export const featuresOfRule = (rule: RuleKey): readonly Feature[] => {
  if (isBookkeeping(rule)) return ['rules', 'records']
  return tokenRevokedBy(rule) === undefined ? ['rules'] : ['rules', 'keys']
}

/** Returns the features among `names` that this version knows. */
export const knownFeatures = (names: readonly string[]): readonly Feature[] =>
  FEATURE_NAMES.filter((feature) => names.includes(feature))

/** Returns the features in use that a member is known to lack. Such a member is refused. */
export const refusalOf = ({ usedFeatures }: RegistryState, member: Member | undefined): readonly Feature[] =>
  [...usedFeatures].filter((feature) => member?.supported?.includes(feature) === false)

export const isRefused = (state: RegistryState, node: NodeId): boolean =>
  refusalOf(state, state.members.get(node)).length > 0

/** Returns the features that this version lacks although most other members use them. One member cannot claim this alone. */
export const missedFeatures = ({ members }: RegistryState): readonly string[] => {
  if (members.size === 0) return []
  const reports = members.reporting()
  const unknown = reports.flatMap(({ report }) =>
    [...new Set(report.used)].filter((name) => !Object.hasOwn(FEATURES, name)),
  )
  return [...new Set(unknown)].filter((name) => 2 * unknown.filter((one) => one === name).length > reports.length)
}
