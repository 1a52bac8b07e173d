/** Commands for operators: nodes, machines, tokens, teams, the policy, backups and the audit log. */

export { removeNode } from './machines/cluster-remove.ts'
export { type ClusterStatus, missingText, problemsIn, sentenceOf } from './nodes/cluster-health.ts'
export { createTeam } from './teams/team-changes.ts'
export { createTeamToken } from './teams/team-token.ts'
