/** Commands for operators: nodes, machines, tokens, teams, the policy, backups and the audit log. */

export { clusterRemove } from './machines/cluster-remove.ts'
export { type ClusterStatus, missingText, problemsIn, sentenceOf } from './nodes/cluster-health.ts'
export { teamCreate } from './teams/team-create.ts'
export { teamToken } from './teams/team-token.ts'
export { clusterTokenId } from './tokens/cluster-tokens.ts'
