/** Says in a few words what a decision or a rule does, for the review and for the log of a node. */
import { type Decision, type Rule, tokenIdOf, tokenRevokedBy, unroutingBy } from '@rollcall/protocol'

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

export const ruleInWords = (rule: Rule): string => {
  const { kind, team, service, item, isOn, values } = rule
  const tokenId = tokenRevokedBy(rule)
  if (tokenId !== undefined) return `the revocation of the token ${tokenId}`
  const unrouted = unroutingBy(rule)
  if (unrouted !== undefined) return `the end of routing to the instance ${unrouted.id}`
  const scope = team === '' ? '' : `${team}/${service || '*'}`
  const count = kind === 'approved' ? `(${values.length} definitions)` : ''
  return [isOn ? 'the rule' : 'the end of the rule', kind, scope, item, count].filter(Boolean).join(' ')
}
