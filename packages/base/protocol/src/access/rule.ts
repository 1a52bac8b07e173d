/**
 * One change of a rule (Q1). The node that has accepted it signs it, and names the changes of that rule which it had seen. Clocks
 * therefore never decide between two changes.
 *
 * This is the form in which every kind of rule is signed, merged and stored. rule-codec.ts says what its fields mean for each kind.
 */
import { certificateCheck } from '../cluster/certificate.ts'
import { envelopeCheck, type MemberSigner, openEnvelope, sealEnvelope } from '../cluster/envelope.ts'
import { decodeWith, encode, type Reader } from '../encoding/codec.ts'
import { fail, ok, type Result } from '../errors/result.ts'
import type { SignatureCheck } from '../signing/crypto.ts'
import type { EntityId } from '../signing/ids.ts'
import { sha256 } from '../signing/sha256.ts'
import { WALL_MS_MAX } from '../text/compare.ts'
import { base16, fromBase16 } from '../text/text.ts'
import { decodeChild } from './child.ts'
import { ruleOf } from './rule-codec.ts'

/** Each stored kind, and whether it is stricter while it is on or off. Append only; a new kind needs a feature. */
export const STRICTER = {
  disable: 'on',
  limit: 'on',
  allow: 'off',
  watcher: 'off',
  approval: 'on',
  approved: 'off',
  logout: 'on',
  account: 'on',
  record: 'on',
  guard: 'on',
  child: 'on',
} as const
export type RuleKind = keyof typeof STRICTER
const KINDS = Object.keys(STRICTER) as readonly RuleKind[]

/** Nodes keep these for themselves. They travel as rules, and have limits of their own. */
export const isBookkeeping = ({ kind }: Pick<RuleKey, 'kind'>): boolean =>
  kind === 'account' || kind === 'record' || kind === 'child'

export const RULE_LIMITS = {
  /** Of the cluster, with those that were taken back. */
  rulesMax: 50_000,
  /** Room beyond that, so that an admin can still stop things. */
  reserve: 10_000,
  accountsMax: 100_000,
  /** Beyond it, a new record replaces the oldest. The audit logs keep both. */
  recordsMax: 20_000,
  ofTeamMax: 20_000,
  ofServiceMax: 1_000,
  valuesMax: 4_000,
  noteCharsMax: 300,
  itemCharsMax: 1_100,
  /** Earlier changes that one names. If an even older one returns, it counts as concurrent. */
  replacedMax: 64,
  bytesMax: 320 * 1024,
} as const

/** Both are names, so that rules outlast a removal. Both are empty for the cluster. */
export interface RuleScope {
  readonly team: string
  readonly service: string
}

export interface RuleKey extends RuleScope {
  readonly kind: RuleKind
  /** A team and an admin can each have their own rule about one thing. */
  readonly isOfAdmin: boolean
  readonly item: string
}

export interface RuleDraft extends RuleKey {
  readonly isOn: boolean
  /** What it permits. Of concurrent changes, only the common values count. */
  readonly values?: readonly string[]
  readonly note?: string
}

export interface StoredRule extends Required<RuleDraft> {
  readonly timeMs: number
}

export interface SignedRule extends StoredRule {
  /** Has the form of the id of an entity, which the messages of a sync expect. */
  readonly id: EntityId
  readonly hash: Uint8Array
  /** The latest first. */
  readonly replaces: readonly EntityId[]
  readonly bytes: Uint8Array
}

const ID_BYTES = 16
const idOf = (hash: Uint8Array): EntityId => `zns:${base16(hash.subarray(0, ID_BYTES))}` as EntityId

export const signRule = (
  node: MemberSigner,
  rule: RuleDraft & { readonly timeMs: number },
  replaces: readonly EntityId[],
): Uint8Array => {
  const { kind, team, service, isOfAdmin, item, isOn, values = [], note = '', timeMs } = rule
  const earlier = replaces.map((id) => fromBase16(id.slice(-2 * ID_BYTES)) ?? null)
  const fields = [kind, team, service, Number(isOfAdmin), item, Number(isOn), values, note, timeMs, earlier]
  return sealEnvelope('rule', encode(fields), node)
}

export const decodeRule = (bytes: Uint8Array): Result<SignedRule> => {
  const envelope = openEnvelope(bytes)
  if (!envelope.ok) return envelope
  if (envelope.value.type !== 'rule') return fail('malformed', 'the envelope holds no rule')
  const rule = decodeWith('rule', envelope.value.payload, RULE_LIMITS.bytesMax, readRule)
  const hash = sha256(bytes)
  return rule.ok ? ok({ ...rule.value, id: idOf(hash), hash, bytes }) : rule
}

/**
 * Returns the signatures of the signer's certificate and of the rule, and that of a parent on its child. A later removal of the signer
 * does not count.
 */
export const ruleChecks = (clusterKey: Uint8Array, change: SignedRule): Result<readonly SignatureCheck[]> => {
  const envelope = openEnvelope(change.bytes)
  if (!envelope.ok) return envelope
  const admission = certificateCheck(clusterKey, envelope.value.origin, envelope.value.certificate)
  if (admission === undefined) return fail('malformed', 'invalid certificate')
  const checks = [admission, envelopeCheck(envelope.value)]
  const rule = ruleOf(change)
  if (rule.kind !== 'child') return ok(checks)
  const child = decodeChild(rule.bytes)
  return child.ok ? ok([...checks, child.value.check]) : child
}

const readRule = (reader: Reader): StoredRule & Pick<SignedRule, 'replaces'> => {
  const { itemCharsMax, valuesMax, noteCharsMax, replacedMax } = RULE_LIMITS
  return {
    kind: reader.kind('kind', KINDS),
    team: reader.text('team', itemCharsMax),
    service: reader.text('service', itemCharsMax),
    isOfAdmin: reader.uint('of an admin', 1) === 1,
    item: reader.text('item', itemCharsMax),
    isOn: reader.uint('on', 1) === 1,
    values: reader.list('values', valuesMax, (items) => items.text('value', itemCharsMax)),
    // The reader counts UTF-16 units.
    note: reader.text('note', 2 * noteCharsMax),
    timeMs: reader.uint('time', WALL_MS_MAX),
    replaces: reader.list('replaces', replacedMax, (items) => idOf(items.viewExactly('id', ID_BYTES))),
  }
}

/** What a team or an admin can ask for at `POST /v1/rules`. */
export const RULE_ACTIONS = [
  'disable',
  'enable',
  'allow',
  'disallow',
  'open',
  'add_watchers',
  'remove_watchers',
  'any_watcher',
] as const
export type RuleAction = (typeof RULE_ACTIONS)[number]
