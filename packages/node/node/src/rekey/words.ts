/** Says in a few words what a decision or a rule does, for the review and for the log of a node. */
import type { ClusterToken, Decisions } from '@rollcall/core'
import {
  type Decision,
  formatSelection,
  identityOf,
  type Rule,
  type RuleDraft,
  ruleOf,
  setsRule,
  tokenIdOf,
} from '@rollcall/protocol'

const SUBJECTS_SHOWN = 3
const NOUNS: Readonly<Record<string, string>> = { remove: 'removal', ban: 'ban', unban: 'end of the ban' }

export const decisionInWords = ({ kind, subjects, grant, tokenId, team }: Decision): string => {
  if (grant !== undefined)
    return `the token ${tokenIdOf(grant.sha256)} with the scopes ${grant.scopes.join(', ')}${grant.replaces ? `, successor of ${grant.replaces.id}` : ''}`
  if (tokenId !== undefined) return `the revocation of the token ${tokenId}`
  if (team !== undefined) return `the team ${team.name} (${team.id})`
  if (subjects.length === 0) return `a ${kind}`
  const more = subjects.length > SUBJECTS_SHOWN ? ` and ${subjects.length - SUBJECTS_SHOWN} more` : ''
  return `the ${NOUNS[kind]} of ${subjects.slice(0, SUBJECTS_SHOWN).join(', ')}${more}`
}

export const tokenInWords = (token: ClusterToken, decisions: Decisions): string => {
  const { scopes, teams, tools, note, replaces, child, expiresAtMs } = token
  const names = teams.map((team) => decisions.teams.get(team)?.name ?? team).join(', ')
  return [
    child && `child of ${child.parentId}: `,
    scopes.join(', '),
    tools && ` only ${formatSelection(tools)}`,
    names && ` for ${names}`,
    expiresAtMs && ` until ${new Date(expiresAtMs).toISOString()}`,
    replaces && `, successor of ${replaces.id} with its accounts`,
    note && `: ${note}`,
  ]
    .filter(Boolean)
    .join('')
}

export const ruleInWords = (change: RuleDraft): string => {
  const rule = ruleOf(change)
  if (rule.kind === 'revoked_token') return `the revocation of the token ${rule.tokenId}`
  if (rule.kind === 'unrouted') return `the end of routing to the instance ${rule.instance}`
  const scope = change.team === '' ? '' : `${change.team}/${change.service || '*'}`
  return [setsRule(change) ? 'the rule' : 'the end of the rule', change.kind, scope, subjectOf(rule)]
    .filter(Boolean)
    .join(' ')
}

const subjectOf = (rule: Rule): string => {
  if (rule.kind === 'approved') return `(${rule.fingerprints.length} definitions)`
  if (rule.kind === 'ended_logins') return rule.subject
  return 'isOfAdmin' in rule ? identityOf(rule) : ''
}
