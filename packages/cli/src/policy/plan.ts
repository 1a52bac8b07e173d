/** Finds all differences between a policy file and a cluster. It changes nothing. */

import type { PolicyDifferenceJson, RulesAppliedJson, WantedRulesJson } from '@rollcall/answers'
import { RollcallError } from '@rollcall/client'
import { policyContradictions } from '@rollcall/node/config'
import { besidePolicy, type PolicySettings, parseDeveloperId, policyChanges } from '@rollcall/protocol'
import type { ListedTeam } from '../credentials/teams.ts'
import { counted } from '../output/counted.ts'
import type { NamedSettings, PresentCluster } from './present.ts'
import type { PolicyFile } from './read-file.ts'

export interface PolicyPlan {
  readonly differences: readonly PolicyDifferenceJson[]
  readonly warnings: readonly string[]
  /** Also true without a difference if the nodes still follow their own files. */
  readonly signsSettings: boolean
  readonly widensSettings: boolean
  /** Also true without a difference, if a team could set a rule again that it has removed. */
  readonly changesRules: boolean
  readonly wantedRules: WantedRulesJson
  readonly newTeams: readonly string[]
  readonly removedTeams: readonly ListedTeam[]
  /** Undefined if it stays as it is. */
  readonly needsApproval: boolean | undefined
}

/** @throws UsageError if the file does not fit the cluster. */
export const planFor = async (file: PolicyFile, cluster: PresentCluster, prune: boolean): Promise<PolicyPlan> => {
  const { policy, sources, teams } = cluster
  const contradictions = policyContradictions(
    file.settings,
    policy.nodes.flatMap((node) => node.keys_in_files),
  )
  if (contradictions.length > 0) throw file.errorFor(contradictions)
  const extraTeams = teams.filter(({ name }) => !file.teams.includes(name))
  // A team that has left the file stays without --prune, but the rights that the file gave to its services end.
  const staying = prune ? [] : extraTeams.map(({ name }) => name)
  const wantedRules = { teams: [...file.teams, ...staying], services: file.services, prune }
  const ofSettings = settingDifferences(sources, file.settings)
  const rules = await ruleDifferences(file, cluster, wantedRules)
  // An interruption can leave a team that has not claimed its name. One that is in use has lost it in another way.
  const nameless = teams.filter(({ holds_name, tokens, entities }) => !holds_name && tokens + entities > 0)
  const existing = new Set(teams.flatMap((team) => (team.holds_name || nameless.includes(team) ? team.name : [])))
  const newTeams = file.teams.filter((name) => !existing.has(name))
  const getsMembers = (name: string): boolean =>
    file.settings.access.grants.some((grant) => grant.teamsClaim !== '' || grant.teams.includes(name))
  return {
    differences: [
      ...ofSettings,
      ...approvalDifferences(file.needsApproval, cluster.rules.approval_required),
      ...newTeams.map(
        (name): PolicyDifferenceJson => ({ change: 'add', text: `team ${name}`, widens: getsMembers(name) }),
      ),
      ...extraTeams.map(
        ({ name, entities, tokens }): PolicyDifferenceJson => ({
          change: prune ? 'remove' : 'extra',
          text: `team ${name}, with ${counted(entities, 'instance')} and ${counted(tokens, 'token')}`,
          widens: false,
          ...(prune && entities + tokens > 0 && { irreversible: true }),
        }),
      ),
      ...rules.differences,
    ],
    warnings: [
      ...cluster.unknown,
      ...nameless.map(
        ({ name }) => `the team ${name} does not hold its name; \`rollcall team create ${name}\` claims it again`,
      ),
      ...cluster.nodes.flatMap((node) => ownRestrictions(node, file.settings)),
      ...unknownTeams(file),
      ...rules.unmatched,
    ],
    signsSettings: ofSettings.length > 0 || policy.applied.length !== 1,
    widensSettings: ofSettings.some(({ widens }) => widens),
    changesRules: rules.has_more,
    wantedRules,
    newTeams,
    removedTeams: prune ? extraTeams : [],
    needsApproval: file.needsApproval === cluster.rules.approval_required ? undefined : file.needsApproval,
  }
}

/** A difference names its sources unless it concerns all of them. */
const settingDifferences = (
  sources: readonly NamedSettings[],
  wanted: PolicySettings,
): readonly PolicyDifferenceJson[] => {
  const found = new Map<string, PolicyDifferenceJson & { readonly names: readonly string[] }>()
  for (const { name, settings } of sources)
    for (const one of policyChanges(settings, wanted)) {
      const known = found.get(one.text)
      found.set(one.text, {
        ...one,
        widens: one.widens || known?.widens === true,
        names: [...(known?.names ?? []), name],
      })
    }
  return [...found.values()].map(({ names, ...one }) =>
    names.length === sources.length ? one : { ...one, text: `${one.text} (for ${names.join(', ')})` },
  )
}

const ruleDifferences = (
  { errorFor }: PolicyFile,
  { client }: PresentCluster,
  wanted: WantedRulesJson,
): Promise<RulesAppliedJson> =>
  client.applyRules({ ...wanted, check: true }).catch((error: unknown) => {
    if (!(error instanceof RollcallError) || typeof error.details?.service !== 'string') throw error
    throw errorFor([{ path: ['services', error.details.service], text: error.message }])
  })

const approvalDifferences = (wanted: boolean | undefined, isRequired: boolean): readonly PolicyDifferenceJson[] => {
  const text = 'approval.required = true'
  if ((wanted ?? false) === isRequired) return []
  if (wanted) return [{ change: 'add', text: `${text}, for all definitions that do not run already`, widens: false }]
  return [{ change: wanted === undefined ? 'keep' : 'remove', text, widens: wanted === false }]
}

/** They hold beside the policy, so that node permits less than the file says. */
const ownRestrictions = (
  { name, settings, unset }: PresentCluster['nodes'][number],
  wanted: PolicySettings,
): readonly string[] => {
  const keys = policyChanges(besidePolicy(settings, unset), wanted).flatMap(
    ({ text, widens }) => (widens && /^(?:access\.(?:read|open_\w+)|registration\.\w+)/.exec(text)?.[0]) || [],
  )
  return keys.length === 0
    ? []
    : [
        `${name} stays stricter than the file in ${[...new Set(keys)].join(' and ')}; to follow the file, it must restart without its own access.read and registration.policy`,
      ]
}

const unknownTeams = ({ settings, teams }: PolicyFile): readonly string[] =>
  [...new Set(settings.access.grants.flatMap((grant) => grant.teams))]
    .filter((name) => !teams.includes(name) && parseDeveloperId(name) === undefined)
    .map((name) => `a grant names the team ${name}, but the file has no [teams.${name}]`)
