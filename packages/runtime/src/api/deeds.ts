/** Describes writes for the audit log, and names the team that each concerns. */
import {
  ANONYMOUS,
  type Change,
  CLUSTER_KEY_HOLDER,
  type Deed,
  type Random,
  type RegistryState,
  type RequestContext,
  SALT_BYTES,
} from '@rollcall/core'
import {
  type EntityRecord,
  isDeveloperId,
  type Operation,
  parseEntryId,
  recordIn,
  type SignedDecision,
  serviceIn,
  tokenIdOf,
} from '@rollcall/protocol'

/** Returns undefined for a write that no request caused. */
export const changeOf = (deed: Deed, { caller, address }: RequestContext, random: Random): Change | undefined =>
  caller && {
    actor: { subject: caller.subject, note: caller.note ?? '', address },
    salt: random.bytes(SALT_BYTES),
    ...deed,
  }

/** The signature of a decision proves the cluster key, so its sender is not anonymous. */
export const asDecider = (context: RequestContext): RequestContext =>
  context.caller?.id === ANONYMOUS.id ? { ...context, caller: CLUSTER_KEY_HOLDER } : context

export const deedOnEntity = ({ kind }: Operation, { id, developerId, name }: EntityRecord): Deed => ({
  action: kind,
  subject: id,
  team: developerId,
  name,
})

/** Returns one for each subject, so that each team finds the end of its own entries. */
export const deedsOfDecision = ({ decisions, entities }: RegistryState, decision: SignedDecision): readonly Deed[] => {
  const { kind: action, id: subject, subjects, grant, team } = decision
  if (team !== undefined) return [{ action, subject, team: team.id, name: team.name }]
  const tokenId = grant === undefined ? decision.tokenId : tokenIdOf(grant.sha256)
  if (tokenId !== undefined) {
    const token = grant ?? decisions.tokens.list().find(({ id }) => id === tokenId)
    return [{ action, subject, team: token?.teams[0], detail: `${tokenId} ${token?.note ?? ''}`.trim() }]
  }
  return subjects.map((one) => {
    const id = parseEntryId(one)
    if (id !== undefined && isDeveloperId(id)) return { action, subject, team: id, name: id }
    const entry = id && entities.get(id)?.entry
    const named = recordIn(entry) ?? serviceIn(entry)
    return { action, subject, team: named?.developerId, name: named?.name ?? one, detail: named && one }
  })
}
