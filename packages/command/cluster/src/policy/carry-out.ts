/** Signs and sends the steps of a plan. Each step leaves a valid cluster, and a repetition finds what is still missing. */

import { type PolicyPlan, type Step, wantedRulesOf } from '@rollcall/access'
import type { ConfirmationJson, RulesAppliedJson } from '@rollcall/answers'
import type { Connection, DataOptions } from '@rollcall/connection'
import { formatPolicySettings } from '@rollcall/protocol'
import { CommandError, EXIT, type Terminal } from '@rollcall/terminal'
import { submitDecision } from '../decisions/decide.ts'
import { prepareTeam, removeTeam, tokensOfTeam } from '../teams/team-changes.ts'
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
export const prepare = async (
  terminal: Terminal,
  connection: Connection,
  application: Application,
): Promise<() => Promise<ConfirmationJson>> => {
  const { file, cluster, plan, options } = application
  const { client } = cluster
  const newTeams = plan.steps.flatMap((step) => (step.kind === 'create_teams' ? step.names : []))
  const teams = await inGroups(newTeams, (name) => prepareTeam(terminal, connection, name, options, cluster.teams))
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
  let replaces = cluster.policy.applied.map(({ id }) => id)
  /** Resolves with how far the rules have spread, if the step is about those. */
  const take = async (step: Step): Promise<ConfirmationJson | undefined> => {
    switch (step.kind) {
      case 'approval':
        return terminal.change(
          `turned approval ${step.isRequired ? 'on' : 'off'}`,
          client.requireApproval(step.isRequired),
        )
      case 'rules': {
        const answer = await applyRules(terminal, application, step.mayWiden)
        if (answer.held_back && step === plan.steps.findLast(({ kind }) => kind === 'rules')) throw changedMeanwhile()
        return answer
      }
      case 'settings': {
        const policy = { replaces, text: formatPolicySettings(step.settings) }
        const decision = { kind: 'policy', subjects: [], policy, nowMs: Date.now() } as const
        const answer = await terminal.change('applied the settings', submitDecision(connection, options, decision))
        replaces = [String(answer.decision_id)]
        return undefined
      }
      case 'remove_team':
        await removeTeam(
          terminal,
          connection,
          options,
          step.team,
          await tokensOfTeam(connection, options, step.team.developer_id),
        )
        return undefined
      case 'create_teams':
        await inGroups(teams, (team) => team.create())
        return undefined
    }
  }
  return async () => {
    let ofRules: ConfirmationJson | undefined
    for (const step of plan.steps) ofRules = (await take(step)) ?? ofRules
    return bothOf(ofRules ?? (await spreadOfRules(cluster)), await client.read('/v1/cluster/policy'))
  }
}

/** For a cluster that needs no change. An earlier run may have reached too few nodes. */
export const spreadSoFar = async (cluster: PresentCluster): Promise<ConfirmationJson> =>
  bothOf(await spreadOfRules(cluster), cluster.policy)

const spreadOfRules = ({ client }: PresentCluster): Promise<ConfirmationJson> =>
  client.applyRules({ teams: [], services: [] })

const changedMeanwhile = (): CommandError =>
  new CommandError({
    code: 'conflict',
    exit: EXIT.rejected,
    message: 'somebody else has changed the rules meanwhile',
    remedy: 'The file is applied only in part; repeat the command.',
  })

const applyRules = async (
  terminal: Terminal,
  { file, cluster, plan, options }: Application,
  mayWiden: boolean,
): Promise<RulesAppliedJson> => {
  const wanted = wantedRulesOf(file, cluster.teams, options.prune === true)
  // Each request completes at least one service.
  for (let left = wanted.services.length + plan.differences.length; left >= 0; left--) {
    const request = cluster.client.applyRules({ ...wanted, may_widen: mayWiden })
    const answer = await terminal.change('changed rules', request, ({ differences }) => differences.length > 0)
    if (!answer.has_more) return answer
  }
  throw changedMeanwhile()
}

const bothOf = (one: ConfirmationJson, other: ConfirmationJson): ConfirmationJson => ({
  unconfirmed: [...new Set([one, other].flatMap(({ unconfirmed = [] }) => unconfirmed))],
  stored: Math.min(one.stored ?? 1, other.stored ?? 1),
  full_nodes: Math.max(one.full_nodes ?? 1, other.full_nodes ?? 1),
})
