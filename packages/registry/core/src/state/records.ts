/**
 * Lets every full node log who has changed the control of the cluster (A3). A decision names its actor by its signature. A change of rules
 * comes with a rule of the kind `record`, which outlasts the rules that it is about.
 */
import type { ChangeRecord } from '@rollcall/protocol'
import {
  base16,
  commonSettings,
  fromBase16,
  type Grant,
  isDeveloperId,
  type NodeId,
  OPEN_SETTINGS,
  type PolicyContent,
  parseDeveloperId,
  parseEntryId,
  parsePolicySettings,
  policyChanges,
  type Rule,
  recordIn,
  type SignedDecision,
  serviceIn,
  tokenIdOf,
} from '@rollcall/protocol'
import { type Actor, type Change, type Deed, inParts, SALT_BYTES, withinLimits } from '../audit/change.ts'
import type { Decisions } from '../decisions/decisions.ts'
import { CLUSTER_KEY_HOLDER } from '../decisions/principal.ts'
import type { RegistryState } from './state.ts'

/** Only the node that has accepted a decision knows the address of its sender. */
export const KEY_HOLDER: Actor = { subject: CLUSTER_KEY_HOLDER.subject, note: '', address: '' }

/** @param place that of the old record which this one replaces. */
export const recordOf = (change: Change, place: string = base16(change.salt)): ChangeRecord => {
  const { salt, action, subject, team = '', name = '', detail = '', actor } = withinLimits(change)
  const texts = [base16(salt), action, subject, team, name, detail, actor.subject, actor.note, actor.address]
  return { kind: 'record', place, texts }
}

/** Returns undefined for any other rule. A later release may append texts. */
export const changeIn = (rule: Rule): Change | undefined => {
  if (rule.kind !== 'record') return undefined
  const [digits = '', action = '', subject = '', team = '', name, detail, who = '', note = '', address = ''] =
    rule.texts
  const salt = fromBase16(digits)
  if (salt?.length !== SALT_BYTES) return undefined
  return { salt, action, subject, team: parseDeveloperId(team), name, detail, actor: { subject: who, note, address } }
}

/** Readers never see the signature, so it can be the salt. */
export const changesOfDecision = (state: RegistryState, decision: SignedDecision): readonly Change[] =>
  deedsOfDecision(state, decision).map((deed) => ({
    ...deed,
    actor: KEY_HOLDER,
    salt: decision.signature.slice(0, SALT_BYTES),
  }))

/** No node sees an invitation being made, so each logs the first status of a member. It has nothing to hide behind a salt. */
export const admissionOf = (node: NodeId, name: string): Change => ({
  action: 'admit',
  subject: node,
  name,
  actor: KEY_HOLDER,
  salt: new Uint8Array(SALT_BYTES),
})

/** Returns one for each subject, so that each team finds the end of its own entries. */
export const deedsOfDecision = (state: RegistryState, decision: SignedDecision): readonly Deed[] => {
  const { decisions, entities } = state
  const { kind: action, id: subject, subjects, grant, team } = decision
  if (decision.policy !== undefined)
    return policyDetails(decisions, decision.policy).map((detail) => ({ action, subject, detail }))
  if (decision.rekey !== undefined) return [{ action, subject }]
  if (team !== undefined) return [{ action, subject, team: team.id, name: team.name }]
  const tokenId = grant === undefined ? decision.tokenId : tokenIdOf(grant.sha256)
  if (tokenId !== undefined)
    return [{ action, subject, ...aboutToken(tokenId, grant ?? decisions.tokens.get(tokenId)) }]
  return subjects.map((one) => {
    const id = parseEntryId(one)
    if (id !== undefined && isDeveloperId(id)) return { action, subject, team: id, name: id }
    const entry = id && entities.get(id)?.entry
    const named = recordIn(entry) ?? serviceIn(entry)
    return { action, subject, team: named?.developerId, name: named?.name ?? one, detail: named && one }
  })
}

export const aboutToken = (id: string, token: Grant | undefined): Pick<Deed, 'team' | 'detail'> => ({
  team: token?.teams[0],
  detail: [id, token?.note, token?.replaces && `(successor of ${token.replaces.id})`].filter(Boolean).join(' '),
})

/** Names what differs from the policies that this one replaces. A node that has not got them yet names all of it. */
const policyDetails = (decisions: Decisions, { replaces, text }: PolicyContent): readonly string[] => {
  const before = replaces.flatMap((id) => decisions.get(id)?.policy?.text ?? []).map(parsePolicySettings)
  const changes = policyChanges(before.length > 0 ? commonSettings(before) : OPEN_SETTINGS, parsePolicySettings(text))
  const texts = changes.map((one) => `${one.change === 'add' ? '+' : '-'} ${one.text}`)
  return inParts(
    texts.length > 0 ? texts : ['no difference'],
    before.length > 0 ? '' : 'compared with an open cluster: ',
  )
}
