/** Warns of nodes that do not let the same callers in (P5), and of settings that the policy of the cluster overrides (P8). */
import { type ClusterWarning, isOpenToAll, isPrivate, type RegistryState } from '@rollcall/core'
import { commonItems, isSameIssuer, type NodeId } from '@rollcall/protocol'
import { fingerprintsOfAccess } from './own-settings.ts'

type NameOf = (id: NodeId) => string

const OPEN_READING = { action: 'read', setting: 'access.read = "token"' } as const
const OPEN_REGISTRATION = { action: 'register', setting: 'the registration.policy of the other nodes' } as const

export const accessWarnings = (state: RegistryState, nameOf: NameOf): readonly ClusterWarning[] => {
  // This node is closed until it has fetched the policy of its peers, whatever its own settings say.
  if (state.policy.applied.length === 0 && state.members.reporting().some(({ report }) => report.hasPolicy)) return []
  const weaker = weakerAccess(state, nameOf)
  if (state.policy.applied.length > 0)
    return [...weaker, ...concurrentPolicies(state), ...ignoredSettings(state, nameOf)]
  // A node that was started without its settings differs in all of them.
  return weaker.length > 0 ? weaker : otherAccess(state, nameOf)
}

/** Every node has all entities or passes requests to one that has, so the weakest one decides who can read. */
const weakerAccess = (state: RegistryState, nameOf: NameOf): readonly ClusterWarning[] => {
  // A member that reports less is about to fetch the policy, or is refused.
  if (state.policy.applied.some(({ settings }) => settings.access.read === 'token')) return []
  const policies = state.members
    .reporting()
    .map(({ id, report }) => ({ id, isPrivate: report.isPrivate, isOpenToAll: report.isOpenToAll }))
  policies.push({ id: state.self, isPrivate: isPrivate(state.policy), isOpenToAll: isOpenToAll(state.policy) })
  const strict = policies.find((one) => one.isPrivate)
  if (strict === undefined) return []
  const closed = policies.find((one) => one.isPrivate && !one.isOpenToAll)
  return policies.flatMap((one): ClusterWarning[] => {
    const gaps = [...(one.isPrivate ? [] : [OPEN_READING]), ...(one.isOpenToAll && closed ? [OPEN_REGISTRATION] : [])]
    if (gaps.length === 0) return []
    const actions = gaps.map(({ action }) => action).join(' and ')
    const remedy = gaps.map(({ setting }) => setting).join(' and ')
    const text = `${nameOf(one.id)} lets anyone ${actions}, unlike ${nameOf((closed ?? strict).id)}; set ${remedy} there`
    return [{ kind: 'weaker_access', nodes: [one.id], text }]
  })
}

const otherAccess = (state: RegistryState, nameOf: NameOf): readonly ClusterWarning[] => {
  const own = new Map(fingerprintsOfAccess(state))
  return state.members.reporting().flatMap(({ id, report }): ClusterWarning[] => {
    const keys = [...new Map(report.access)].flatMap(([key, fingerprint]) =>
      fingerprint === (own.get(key) ?? fingerprint) ? [] : key,
    )
    if (keys.length === 0) return []
    const text = `${nameOf(id)} and ${nameOf(state.self)} differ in ${keys.join(' and ')}; \`rollcall cluster export\` shows how, and \`rollcall cluster apply\` sets one policy for all nodes`
    return [{ kind: 'access_differs', nodes: [id], text }]
  })
}

const concurrentPolicies = ({ policy: { applied } }: RegistryState): readonly ClusterWarning[] => {
  const text = `${applied.length} policies were applied without seeing each other, so only what all of them permit is permitted; repeat \`rollcall cluster apply\``
  return applied.length > 1 ? [{ kind: 'access_differs', nodes: [], text }] : []
}

const ignoredSettings = (
  { own, policy: { login }, self }: RegistryState,
  nameOf: NameOf,
): readonly ClusterWarning[] => {
  const { issuers, grants } = own.settings.access
  const keys = [
    ...(issuers.every((one) => login.issuers.some((other) => isSameIssuer(one, other))) ? [] : ['access.issuers']),
    ...(grants.length === 0 || commonItems([grants, login.grants]).length === grants.length ? [] : ['access.grants']),
  ]
  const text = `${nameOf(self)} ignores its own ${keys.join(' and ')}, because the cluster has a policy; move them into the file for \`rollcall cluster apply\`, or delete them`
  return keys.length > 0 ? [{ kind: 'settings_ignored', nodes: [self], text }] : []
}
