/**
 * Finds all differences between a policy file and a cluster, and the steps that end them. Wherever those steps are interrupted, the
 * cluster permits nothing that both the old and the new policy refuse.
 */
import type {
  AdminRulesJson,
  AssertedJson,
  PolicyDifferenceJson,
  RulesAppliedJson,
  WantedRulesJson,
} from '@rollcall/answers'
import {
  besidePolicy,
  commonSettings,
  type DeveloperId,
  type PolicySettings,
  parseDeveloperId,
  policyChanges,
} from '@rollcall/protocol'

export interface WantedPolicy {
  readonly settings: PolicySettings
  readonly teams: readonly string[]
  readonly services: readonly AdminRulesJson[]
  readonly asserted: readonly AssertedJson[]
  /** Undefined leaves it as it is. */
  readonly needsApproval: boolean | undefined
}

export interface NamedSettings {
  readonly name: string
  readonly settings: PolicySettings
}

export interface PresentTeam {
  readonly name: string
  readonly developer_id: DeveloperId
  readonly holds_name: boolean
  readonly entities: number
  readonly tokens: number
}

/** What a cluster has now. */
export interface PresentPolicy {
  /** The number of policies that count. It is 0 while the nodes follow their own files. */
  readonly applied: number
  /** The policies that count, or without one the same as `nodes`. */
  readonly sources: readonly NamedSettings[]
  /** The own settings of the nodes that have answered. */
  readonly nodes: readonly (NamedSettings & { readonly unset: readonly string[] })[]
  readonly teams: readonly PresentTeam[]
  readonly needsApproval: boolean
  /** What `planRules` finds for `wantedRulesOf`. A node runs that, because only nodes know the services and their tools. */
  readonly rules: Pick<RulesAppliedJson, 'differences' | 'unmatched' | 'has_more'>
}

export type Step =
  | { readonly kind: 'approval'; readonly isRequired: boolean }
  | { readonly kind: 'rules'; readonly mayWiden: boolean }
  | { readonly kind: 'settings'; readonly settings: PolicySettings }
  | { readonly kind: 'remove_team'; readonly team: PresentTeam }
  | { readonly kind: 'create_teams'; readonly names: readonly string[] }

export interface PolicyPlan {
  readonly differences: readonly PolicyDifferenceJson[]
  readonly warnings: readonly string[]
  /** There can be some without a difference: nodes may still follow their own files, or a team could set a rule again. */
  readonly steps: readonly Step[]
}

/** A team that has left the file stays without `prune`, but the rights that the file gave to its services end. */
export const wantedRulesOf = (file: WantedPolicy, teams: readonly PresentTeam[], prune: boolean): WantedRulesJson => ({
  teams: [...new Set([...file.teams, ...(prune ? [] : teams.map(({ name }) => name))])],
  services: file.services,
  ...(file.asserted.length > 0 && { asserted: file.asserted }),
  prune,
})

export const plan = (file: WantedPolicy, present: PresentPolicy, prune: boolean): PolicyPlan => {
  const { teams, rules } = present
  const inFile = new Set(file.teams)
  const extraTeams = teams.filter(({ name }) => !inFile.has(name))
  // An interruption can leave a team that has not claimed its name. One that is in use has lost it in another way.
  const nameless = teams.filter(({ holds_name, tokens, entities }) => !holds_name && tokens + entities > 0)
  const existing = new Set(teams.flatMap((team) => (team.holds_name || nameless.includes(team) ? team.name : [])))
  const newTeams = file.teams.filter((name) => !existing.has(name))
  const ofSettings = settingDifferences(present.sources, file.settings)
  const getsMembers = (name: string): boolean =>
    file.settings.access.grants.some((grant) => grant.teamsClaim !== '' || grant.teams.includes(name))
  return {
    differences: [
      ...ofSettings,
      ...approvalDifferences(file.needsApproval, present.needsApproval),
      ...newTeams.map(
        (name): PolicyDifferenceJson => ({ change: 'add', text: `team ${name}`, widens: getsMembers(name) }),
      ),
      ...extraTeams.map((team) => teamDifference(team, prune)),
      ...rules.differences,
    ],
    warnings: [
      ...nameless.map(
        ({ name }) => `the team ${name} does not hold its name; \`rollcall team create ${name}\` claims it again`,
      ),
      ...present.nodes.flatMap((node) => ownRestrictions(node, file.settings)),
      ...unknownTeams(file),
      ...rules.unmatched,
    ],
    steps: stepsOf(file, present, { ofSettings, newTeams, removedTeams: prune ? extraTeams : [] }),
  }
}

interface Due {
  readonly ofSettings: readonly PolicyDifferenceJson[]
  readonly newTeams: readonly string[]
  readonly removedTeams: readonly PresentTeam[]
}

/** What only restricts comes first. Settings that let new people in come last, so that they never meet the earlier rules. */
const stepsOf = (
  file: WantedPolicy,
  present: PresentPolicy,
  { ofSettings, newTeams, removedTeams }: Due,
): readonly Step[] => {
  const { settings } = file
  const widensSettings = ofSettings.some(({ widens }) => widens)
  const widensRules = present.rules.differences.some(({ widens }) => widens)
  const changesApproval = file.needsApproval !== undefined && file.needsApproval !== present.needsApproval
  const changesRest = present.rules.has_more || changesApproval || newTeams.length + removedTeams.length > 0
  // The signed settings date the policy and raise the alert `key.used`, so any change signs them, even if they stay the same.
  const signsSettings = ofSettings.length > 0 || present.applied !== 1 || changesRest
  const steps: Step[] = []
  if (file.needsApproval === true && !present.needsApproval) steps.push({ kind: 'approval', isRequired: true })
  if (present.rules.has_more) steps.push({ kind: 'rules', mayWiden: false })
  if (signsSettings && !widensSettings) steps.push({ kind: 'settings', settings })
  // Those who lose their place must not meet the wider rules either.
  if (widensSettings && widensRules) {
    const common = commonSettings([...present.sources.map((one) => one.settings), settings])
    if (settingDifferences(present.sources, common).length > 0) steps.push({ kind: 'settings', settings: common })
  }
  for (const team of removedTeams) steps.push({ kind: 'remove_team', team })
  if (present.rules.has_more) steps.push({ kind: 'rules', mayWiden: widensRules })
  if (widensSettings) steps.push({ kind: 'settings', settings })
  if (newTeams.length > 0) steps.push({ kind: 'create_teams', names: newTeams })
  if (file.needsApproval === false && present.needsApproval) steps.push({ kind: 'approval', isRequired: false })
  return steps
}

const teamDifference = ({ name, entities, tokens }: PresentTeam, prune: boolean): PolicyDifferenceJson => ({
  change: prune ? 'remove' : 'extra',
  text: `team ${name}, with ${entities} instance${entities === 1 ? '' : 's'} and ${tokens} token${tokens === 1 ? '' : 's'}`,
  widens: false,
  ...(prune && entities + tokens > 0 && { irreversible: true }),
})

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

const approvalDifferences = (wanted: boolean | undefined, isRequired: boolean): readonly PolicyDifferenceJson[] => {
  const text = 'approval.required = true'
  if ((wanted ?? false) === isRequired) return []
  if (wanted) return [{ change: 'add', text: `${text}, for all definitions that do not run already`, widens: false }]
  return [{ change: wanted === undefined ? 'keep' : 'remove', text, widens: wanted === false }]
}

/** They hold beside the policy, so that node permits less than the file says. */
const ownRestrictions = (
  { name, settings, unset }: PresentPolicy['nodes'][number],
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

const unknownTeams = ({ settings, teams }: WantedPolicy): readonly string[] =>
  [...new Set(settings.access.grants.flatMap((grant) => grant.teams))]
    .filter((name) => !teams.includes(name) && parseDeveloperId(name) === undefined)
    .map((name) => `a grant names the team ${name}, but the file has no [teams.${name}]`)
