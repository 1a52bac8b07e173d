import { ANONYMOUS, type EntityView, type Principal, type Registry } from '@rollcall/core'
import { TOKEN_SUBJECT, tokenIdIn } from '@rollcall/protocol'

/**
 * Returns who counts as one caller for the health of an instance, or undefined for a caller without a token (H9). A parent can make
 * any number of children, so they count as that parent. Those of the service's own team count each, because the team could stop the
 * instance anyway.
 */
export const partyOf = ({ cluster }: Registry, caller: Principal, { record }: EntityView): string | undefined => {
  if (caller.id === ANONYMOUS.id) return undefined
  const id = tokenIdIn(caller.subject)
  const parentId = id && cluster.tokens.get(id)?.child?.parentId
  const isOfOwnTeam = record.developerId !== undefined && caller.teams.includes(record.developerId)
  return parentId && !isOfOwnTeam ? TOKEN_SUBJECT + parentId : caller.subject
}
