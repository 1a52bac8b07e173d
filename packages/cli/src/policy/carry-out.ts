/** Makes the changes of a plan. Each step leaves a valid cluster, and a repetition finds what is still missing. */
import type { ConfirmationJson, RulesAppliedJson } from '@rollcall/answers'
import { formatPolicySettings } from '@rollcall/protocol'
import { submitDecision } from '../credentials/decide.ts'
import { prepareTeam, removeTeam, tokensOfTeam } from '../credentials/team-changes.ts'
import type { DataOptions } from '../local/data-folder.ts'
import type { Context } from '../program/context.ts'
import { CommandError, EXIT } from '../program/failure.ts'
import type { PolicyPlan } from './plan.ts'
import type { PresentCluster } from './present.ts'
import type { PolicyFile } from './read-file.ts'

export interface Application {
  readonly file: PolicyFile
  readonly cluster: PresentCluster
  readonly plan: PolicyPlan
  readonly options: DataOptions & { readonly prune?: true }
}

/** Each waits for the other nodes, up to 2 s if one of them hangs. */
const TEAMS_AT_ONCE = 20

const inGroups = async <T, R>(items: readonly T[], work: (item: T) => Promise<R>): Promise<readonly R[]> => {
  const results: R[] = []
  for (let at = 0; at < items.length; at += TEAMS_AT_ONCE)
    results.push(...(await Promise.all(items.slice(at, at + TEAMS_AT_ONCE).map(work))))
  return results
}

/** Finds what would stop the changes halfway. Returns the function that makes them, which says how far they have spread. */
export const prepare = async (context: Context, application: Application): Promise<() => Promise<ConfirmationJson>> => {
  const { file, cluster, plan, options } = application
  const { client, policy } = cluster
  const teams = await inGroups(plan.newTeams, (name) => prepareTeam(context, name, options, cluster.teams))
  const { registration } = file.settings
  const unlisted = teams.filter(
    ({ id }) => registration.policy === 'developers' && !registration.developers.includes(id),
  )
  if (unlisted.length > 0)
    throw file.errorFor(
      unlisted.map(({ id, name }) => ({
        path: ['teams', name],
        text: `add ${id} to registration.developers, or the team ${name} cannot register`,
      })),
    )
  const signSettings = async (): Promise<void> => {
    const content = { replaces: policy.applied.map(({ id }) => id), text: formatPolicySettings(file.settings) }
    const decision = { kind: 'policy', subjects: [], policy: content, nowMs: context.nowMs() } as const
    await context.change('applied the settings', submitDecision(context, options, decision))
  }
  const requireApproval = (isRequired: boolean): Promise<ConfirmationJson> =>
    context.change(`turned approval ${isRequired ? 'on' : 'off'}`, client.requireApproval(isRequired))
  return async () => {
    // What only restricts comes first. Settings that let new people in come last, so that they never meet the earlier rules.
    if (plan.needsApproval === true) await requireApproval(true)
    await applyRules(context, application, false)
    if (plan.signsSettings && !plan.widensSettings) await signSettings()
    for (const team of plan.removedTeams)
      await removeTeam(context, options, team, await tokensOfTeam(context, options, team.developer_id))
    const ofRules = await applyRules(
      context,
      application,
      plan.differences.some(({ widens }) => widens),
    )
    if (ofRules.held_back) throw changedMeanwhile()
    if (plan.widensSettings) await signSettings()
    await inGroups(teams, (team) => team.create())
    const last = plan.needsApproval === false ? await requireApproval(false) : ofRules
    return bothOf(last, await client.read('/v1/cluster/policy'))
  }
}

/** For a cluster that needs no change. An earlier run may have reached too few nodes. */
export const spreadSoFar = async ({ client, policy }: PresentCluster): Promise<ConfirmationJson> =>
  bothOf(await client.applyRules({ teams: [], services: [] }), policy)

const changedMeanwhile = (): CommandError =>
  new CommandError({
    code: 'conflict',
    exit: EXIT.rejected,
    message: 'somebody else has changed the rules meanwhile',
    remedy: 'The file is applied only in part; repeat the command.',
  })

const applyRules = async (
  context: Context,
  { cluster, plan }: Application,
  mayWiden: boolean,
): Promise<RulesAppliedJson> => {
  // Each request completes at least one service.
  for (let left = plan.wantedRules.services.length + plan.differences.length; left >= 0; left--) {
    const request = cluster.client.applyRules({ ...plan.wantedRules, may_widen: mayWiden })
    const answer = await (plan.changesRules
      ? context.change('changed rules', request, ({ differences }) => differences.length > 0)
      : request)
    if (!answer.has_more) return answer
  }
  throw changedMeanwhile()
}

const bothOf = (one: ConfirmationJson, other: ConfirmationJson): ConfirmationJson => ({
  unconfirmed: [...new Set([one, other].flatMap(({ unconfirmed = [] }) => unconfirmed))],
  stored: Math.min(one.stored ?? 1, other.stored ?? 1),
  full_nodes: Math.max(one.full_nodes ?? 1, other.full_nodes ?? 1),
})
