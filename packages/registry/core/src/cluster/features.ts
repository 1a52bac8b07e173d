/** Keeps nodes of different versions from disagreeing about data (V5, V6). */
import type { Rule } from '@rollcall/protocol'
import {
  type Decision,
  type Failure,
  FEATURE_NAMES,
  type Feature,
  fail,
  NEW_FEATURES,
  type NodeId,
} from '@rollcall/protocol'
import type { Notice } from '../engine/effects.ts'
import type { StoreOp } from '../ports/store.ts'
import { nodeName } from '../state/members.ts'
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

export const featuresOfDecision = ({ policy, grant }: Decision): readonly Feature[] => {
  if (policy !== undefined) return ['policy']
  return (grant?.tools ?? grant?.parenthood) === undefined ? [] : ['narrow_tokens']
}

const FEATURES_OF_RULES: Partial<Record<Rule['kind'], readonly Feature[]>> = {
  unrouted: ['unrouting'],
  guard: ['guards'],
  child: ['narrow_tokens'],
}

/** Apart from `rules`, which every rule needs. */
export const featuresOfRule = ({ kind }: Rule): readonly Feature[] => FEATURES_OF_RULES[kind] ?? []

/** Returns the failure of the first write that needs one of these features, while a member may lack it. */
export const featureProblem = (
  { members, usedFeatures }: RegistryState,
  features: readonly Feature[],
): Failure | undefined => {
  const unused = [...new Set(features)].filter((one) => NEW_FEATURES.includes(one) && !usedFeatures.has(one))
  if (unused.length === 0) return undefined
  const lacking = [...members.all()].filter(({ supported = [] }) => !unused.every((one) => supported.includes(one)))
  const names = [...lacking.map(({ id }) => id), ...members.unheardOf()].map((id) => nodeName(id, members.get(id)))
  if (names.length === 0) return undefined
  return fail(
    'feature_unavailable',
    `this needs the feature ${unused.join(' and ')} at all nodes, and ${names.join(', ')} has not announced it`,
  )
}

/** Returns the features among `names` that this version knows. */
export const knownFeatures = (names: readonly string[]): readonly Feature[] =>
  FEATURE_NAMES.filter((feature) => names.includes(feature))

/** Returns true for a member that is known to lack a feature of this version. A new one counts only once it is in use. */
export const isRefused = ({ members, usedFeatures }: RegistryState, node: NodeId): boolean => {
  const supported = members.get(node)?.supported
  const isNeeded = (feature: Feature): boolean => usedFeatures.has(feature) || !NEW_FEATURES.includes(feature)
  return supported !== undefined && FEATURE_NAMES.some((feature) => isNeeded(feature) && !supported.includes(feature))
}

/** Each of these restricts somebody. A node that lacks one would skip the restriction, and serve what it learns without it. */
const RESTRICTING: readonly Feature[] = ['policy', 'unrouting', 'guards', 'narrow_tokens']

/** Returns true if a peer that has announced these features may get more than reports (P10). */
export const mayBeServed = ({ usedFeatures }: RegistryState, supported: readonly string[] = []): boolean =>
  RESTRICTING.every((feature) => !usedFeatures.has(feature) || supported.includes(feature))

/** Returns the features that this version lacks although most other members use them. One member cannot claim this alone. */
export const missedFeatures = ({ members }: RegistryState): readonly string[] => {
  if (members.size === 0) return []
  const reports = members.reporting()
  const unknown = reports.flatMap(({ report }) =>
    [...new Set(report.used)].filter((name) => !FEATURE_NAMES.some((known) => known === name)),
  )
  return [...new Set(unknown)].filter((name) => 2 * unknown.filter((one) => one === name).length > reports.length)
}
