/** Finds nodes that do not let the same callers in (P5), and settings that the policy of the cluster overrules (P8). */
import { isOpenToAll, isPrivate, type ProblemFinding, type RegistryState } from '@rollcall/core'
import { commonItems, isSameIssuer } from '@rollcall/protocol'
import { fingerprintsOfAccess } from '../replication/own-settings.ts'
import { differingSettings, outsidersOf } from './differences.ts'
import type { Sight } from './sight.ts'

export const accessProblems = (sight: Sight): readonly ProblemFinding[] => {
  const { applied } = sight.state.policy
  // This node is closed until it has fetched the policy of its peers, whatever its own settings say.
  if (applied.length === 0 && sight.reporting.some(({ report }) => report.hasPolicy)) return []
  const weaker = weakerAccess(sight)
  if (applied.length > 0) return [...weaker, ...concurrentPolicies(sight.state)]
  // A node that was started without its settings differs in all of them.
  return weaker.length > 0 ? weaker : otherAccess(sight)
}

/** Every node has all entities or passes requests to one that has, so the weakest one decides who can read. */
const weakerAccess = ({ state, reporting, namesOf }: Sight): readonly ProblemFinding[] => {
  // A member that reports less is about to fetch the policy, or is refused.
  if (state.policy.applied.some(({ settings }) => settings.access.read === 'token')) return []
  const all = reporting.map(({ id, report }) => ({ id, isPrivate: report.isPrivate, isOpenToAll: report.isOpenToAll }))
  all.push({ id: state.self, isPrivate: isPrivate(state.policy), isOpenToAll: isOpenToAll(state.policy) })
  const strict = all.filter((one) => one.isPrivate)
  const closed = strict.filter((one) => !one.isOpenToAll)
  if (strict.length === 0) return []
  return all.flatMap((one): ProblemFinding[] => {
    const actions = [...(one.isPrivate ? [] : ['read']), ...(one.isOpenToAll && closed.length > 0 ? ['register'] : [])]
    if (actions.length === 0) return []
    const others = namesOf((closed.length > 0 ? closed : strict).map(({ id }) => id))
    return [{ kind: 'weaker_access', nodes: [one.id], detail: `${actions.join(' and ')}, unlike ${others}` }]
  })
}

const otherAccess = (sight: Sight): readonly ProblemFinding[] =>
  differingSettings(sight, fingerprintsOfAccess(sight.state), 'access').map(({ key, camps }) => {
    const sides = camps.map(({ nodes }) => sight.namesOf(nodes)).join(', and another on ')
    return {
      kind: 'access_differs',
      nodes: outsidersOf(camps),
      subject: key,
      detail: `${key} has one value on ${sides}`,
    }
  })

const concurrentPolicies = ({ policy: { applied } }: RegistryState): readonly ProblemFinding[] => {
  const detail = `${applied.length} policies were applied without seeing each other, so only what all of them permit is permitted`
  return applied.length > 1 ? [{ kind: 'access_differs', nodes: [], detail }] : []
}

/** Returns the keys of the settings of this node that grant something which the policy does not. Restrictions hold beside it. */
export const overruledSettings = ({ own, policy }: RegistryState): readonly string[] => {
  if (policy.applied.length === 0) return []
  const { access, registration } = own.settings
  const ofCluster = policy.applied.map(({ settings }) => settings)
  const closed = ofCluster.map((one) => one.access).filter(({ read }) => read === 'token')
  const isKept = (items: 'openNetworks' | 'openViews'): boolean =>
    closed.every((one) => commonItems<string>([access[items], one[items]]).length === access[items].length)
  const isOverruled: Readonly<Record<string, boolean>> = {
    'access.read': access.read === 'everyone' && closed.length > 0,
    'access.open_networks': !isKept('openNetworks'),
    'access.open_views': access.openNetworks.length > 0 && !isKept('openViews'),
    'access.issuers': !access.issuers.every((one) => policy.login.issuers.some((other) => isSameIssuer(one, other))),
    'access.grants':
      access.grants.length > 0 && commonItems([access.grants, policy.login.grants]).length < access.grants.length,
    'registration.policy':
      registration.policy === 'open' && ofCluster.some((one) => one.registration.policy !== 'open'),
  }
  return Object.keys(isOverruled).filter((key) => isOverruled[key])
}
