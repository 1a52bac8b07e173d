/** Gathers what `plan` needs, of which a node compares the rules. It changes nothing. */
import { type PolicyPlan, plan, wantedRulesOf } from '@rollcall/access'
import type { RulesAppliedJson, WantedRulesJson } from '@rollcall/answers'
import { RollcallError } from '@rollcall/client'
import { policyContradictions } from '@rollcall/node/config'
import type { PresentCluster } from './present.ts'
import type { PolicyFile } from './read-file.ts'

/** @throws UsageError if the file does not fit the cluster. */
export const planFor = async (file: PolicyFile, cluster: PresentCluster, prune: boolean): Promise<PolicyPlan> => {
  const { policy, sources, nodes, teams } = cluster
  const contradictions = policyContradictions(
    file.settings,
    policy.nodes.flatMap((node) => node.keys_in_files),
  )
  if (contradictions.length > 0) throw file.errorFor(contradictions)
  const rules = await compareRules(file, cluster, wantedRulesOf(file, teams, prune))
  const needsApproval = cluster.rules.approval_required
  const planned = plan(file, { applied: policy.applied.length, sources, nodes, teams, needsApproval, rules }, prune)
  return { ...planned, warnings: [...cluster.unknown, ...planned.warnings] }
}

const compareRules = (
  file: PolicyFile,
  { client }: PresentCluster,
  wanted: WantedRulesJson,
): Promise<RulesAppliedJson> =>
  client.applyRules({ ...wanted, check: true }).catch((error: unknown) => {
    if (!(error instanceof RollcallError)) throw error
    const { service, team, can } = error.details ?? {}
    if (typeof service === 'string') throw file.errorFor([{ path: ['services', service], text: error.message }])
    if (typeof team === 'string')
      throw file.errorFor([{ path: ['teams', team, can ? 'can' : 'cannot'], text: error.message }])
    throw error
  })
