/** Decides what becomes of the changes that a node holds and that the review never saw (C10c). */

import { ClusterTokens, effectOf, Rules, restrictBy } from '@rollcall/core'
import { NativeVerifier } from '@rollcall/identity/node'
import {
  type ChildRule,
  decisionCheck,
  decodeChild,
  decodeRule,
  type Grant,
  isBookkeeping,
  type MemberSigner,
  mayCarryOver,
  type Rekey,
  type RevokedToken,
  ruleOf,
  type SignedChild,
  type SignedDecision,
  type SignedRule,
  setRule,
  signRule,
  tokenIdOf,
} from '@rollcall/protocol'
import { digitsOf, type Handover } from './handover-file.ts'
import { decisionInWords, ruleInWords } from './words.ts'

export interface Holdings {
  readonly decisions: readonly SignedDecision[]
  readonly rules: readonly SignedRule[]
}

export interface CarryInit {
  readonly handover: Handover
  readonly old: Holdings
  readonly handed: Holdings
  /** Has the certificate of the new key. Undefined at an edge node, whose rules no peer takes. */
  readonly signer: MemberSigner | undefined
  readonly nowMs: number
}

export interface CarriedOver extends Holdings {
  /** In words. */
  readonly carried: readonly string[]
  readonly dropped: readonly string[]
}

/** Returns all that the node holds afterwards. */
export const carryOver = async ({ handover, old, handed, signer, nowMs }: CarryInit): Promise<CarriedOver> => {
  const { rekey } = handover.first
  const isUnseen = ({ id }: { readonly id: string }): boolean => !handover.seen.has(digitsOf(id))
  const [decisions, carried, dropped] = [[...handed.decisions], [] as string[], [] as string[]]
  const unseen = old.decisions.filter(isUnseen)
  for (const decision of unseen) {
    const isCarried = mayCarryOver(rekey, decision) && (await isSignedBy(rekey.retiredKeys[0], decision))
    if (isCarried) decisions.push(decision)
    ;(isCarried ? carried : dropped).push(decisionInWords(decision))
  }
  const rules = new Rules()
  for (const rule of handed.rules) rules.add(rule)
  for (const change of signer === undefined ? [] : old.rules.filter(isUnseen)) {
    if (change.kind === 'child') continue
    const isCarried = rekey.carriesOver && signer !== undefined && restrictBy(rules, change, signer)
    if (isBookkeeping(change)) continue
    // A list of approvals can lose one value and gain another, and is then named twice.
    if (isCarried) carried.push(ruleInWords(change))
    if (effectOf(rules.merged(change)) !== effectOf(change)) dropped.push(ruleInWords(change))
  }
  const handedIds = new Set(childrenIn(handed.rules).map(({ child }) => child.id))
  for (const { rule, child, timeMs } of childrenIn(old.rules.filter(isUnseen))) {
    const isHanded = handedIds.has(child.id)
    const ends = !isHanded || (rule.isRevoked && rekey.carriesOver)
    const revocation = { ...setRule({ ...rule, isRevoked: true }), timeMs }
    const signed = ends && signer !== undefined ? decodeRule(signRule(signer, revocation, [])) : undefined
    if (signed?.ok) rules.add(signed.value)
    if (rule.isRevoked) (ends ? carried : dropped).push(`the revocation of the token ${child.id}`)
    else if (!isHanded) dropped.push(`the token ${child.id}, a child of ${child.parentId}`)
  }
  const revoke = (id: string): boolean =>
    signer !== undefined && restrictBy(rules, { ...setRule(revocationOf(id)), timeMs: nowMs }, signer)
  for (const id of unseen.flatMap(({ grant }) => (grant ? tokensEndedBy(grant, rekey, nowMs) : [])))
    if (revoke(id) && unseen.some(({ grant }) => grant?.replaces?.id === id))
      carried.push(`the end of the replaced token ${id}`)
  for (const id of rekey.carriesOver ? endedSuccessors(old, handed, old.rules.filter(isUnseen)) : [])
    if (revoke(id)) carried.push(`the end of the token ${id}, whose predecessor was revoked`)
  return { decisions, rules: rules.changes(), carried, dropped }
}

interface StoredChild {
  readonly rule: ChildRule
  readonly child: SignedChild
  readonly timeMs: number
}

export const childrenIn = (changes: readonly SignedRule[]): readonly StoredChild[] =>
  changes.flatMap((change) => {
    const rule = ruleOf(change)
    if (rule.kind !== 'child') return []
    const child = decodeChild(rule.bytes)
    return child.ok ? { rule, child: child.value, timeMs: change.timeMs } : []
  })

const revocationOf = (tokenId: string): RevokedToken => ({ kind: 'revoked_token', tokenId, spared: undefined })

/** Watchers delete the accounts of a dropped token only if it is revoked. The end of an overlap is a restriction. */
const tokensEndedBy = ({ sha256, replaces }: Grant, { carriesOver }: Rekey, nowMs: number): readonly string[] => [
  tokenIdOf(sha256),
  ...(carriesOver && replaces !== undefined && replaces.endsAtMs <= nowMs ? [replaces.id] : []),
]

/**
 * Returns the tokens of the handover that end by revocations which its review has not seen (P4c). A handover has no token that has
 * ended, so the chain from a revoked token to its living successor can have a gap, which no node could bridge later.
 */
const endedSuccessors = (old: Holdings, handed: Holdings, unseen: readonly SignedRule[]): readonly string[] => {
  const tokens = new ClusterTokens()
  for (const decision of old.decisions) if (decision.grant !== undefined) tokens.apply(decision)
  const kept = handed.decisions.flatMap(({ grant }) =>
    grant?.replaces ? { id: tokenIdOf(grant.sha256), firstId: grant.replaces.firstId } : [],
  )
  const revocations = unseen.map(ruleOf).filter((rule) => rule.kind === 'revoked_token')
  const strangers = kept.filter(({ id }) => tokens.get(id) === undefined)
  // A token without a successor was the last of its line here, so whatever this node does not know of that line came after it.
  const endedLines = revocations.flatMap(({ tokenId, spared }) =>
    spared?.length === 0 ? (tokens.get(tokenId)?.replaces?.firstId ?? tokenId) : [],
  )
  for (const decision of handed.decisions) if (decision.grant !== undefined) tokens.apply(decision)
  for (const rule of revocations) tokens.applyRule(rule)
  for (const { id, firstId } of strangers) if (endedLines.includes(firstId)) tokens.applyRule(revocationOf(id))
  const named = new Set(revocations.map(({ tokenId }) => tokenId))
  return kept.flatMap(({ id }) => (tokens.isRevoked(id) && !named.has(id) ? id : []))
}

const isSignedBy = async (key: Uint8Array | undefined, decision: SignedDecision): Promise<boolean> => {
  const [message] = key === undefined ? [] : decisionCheck(key, decision).messages
  return key !== undefined && message !== undefined && new NativeVerifier().verify(key, message, decision.signature)
}
