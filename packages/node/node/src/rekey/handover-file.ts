/** The file with which a node changes to a new cluster key (C10). It holds no key and no token, but is as private as a backup. */
import { createHash } from 'node:crypto'
import { NativeVerifier } from '@rollcall/identity/node'
import {
  ALL_DECISIONS_MAX,
  CERTIFICATE_BYTES,
  DECISION_BYTES_MAX,
  DOMAINS,
  decodeDecision,
  decodeWith,
  encode,
  fail,
  LIMITS,
  type NodeId,
  ok,
  PUBLIC_KEY_BYTES,
  type Reader,
  type Rekey,
  type Result,
  RULE_LIMITS,
  SIGNATURE_BYTES,
  type SignedDecision,
  type Signer,
  signedBytes,
} from '@rollcall/protocol'

export interface HandoverContent {
  readonly certificates: ReadonlyMap<NodeId, Uint8Array>
  /** The first is the `rekey`. */
  readonly decisions: readonly Uint8Array[]
  readonly rules: readonly Uint8Array[]
  /** The ids of all decisions and changes of rules that the review saw, kept or not, as `digitsOf` returns them. */
  readonly seen: ReadonlySet<string>
}

export interface Handover extends HandoverContent {
  readonly clusterKey: Uint8Array
  readonly first: SignedDecision & { readonly rekey: Rekey }
}

const KIND = 'rollcall handover 1'
const ID_DIGITS = 32
export const HANDOVER_BYTES_MAX: number = 2 ** 30
/** Leaves room for the revocations of the tokens that are left out. */
const DECISIONS_MAX = 2 * ALL_DECISIONS_MAX

/** The id of a change of a rule has a prefix, and that of a decision has none. */
export const digitsOf = (id: string): string => id.slice(-ID_DIGITS)

const messageOf = (payload: Uint8Array): Uint8Array =>
  signedBytes(DOMAINS.handover, createHash('sha256').update(payload).digest())

export const encodeHandover = (key: Signer, { certificates, decisions, rules, seen }: HandoverContent): Uint8Array => {
  const payload = encode([[...certificates], decisions, rules, Buffer.from([...seen].join(''), 'hex')])
  return encode([KIND, key.publicKey, key.sign(messageOf(payload)), payload])
}

/** The signature only shows damage. What makes a handover count is that somebody could put it on the node's disk. */
export const decodeHandover = async (bytes: Uint8Array): Promise<Result<Handover>> => {
  const sealed = decodeWith('handover', bytes, HANDOVER_BYTES_MAX, (reader) => ({
    kind: reader.oneOf('kind of file', [KIND]),
    clusterKey: reader.bytesExactly('cluster key', PUBLIC_KEY_BYTES),
    signature: reader.bytesExactly('signature', SIGNATURE_BYTES),
    payload: reader.view('content', HANDOVER_BYTES_MAX),
  }))
  if (!sealed.ok) return sealed
  const { clusterKey, signature, payload } = sealed.value
  if (!(await new NativeVerifier().verify(clusterKey, messageOf(payload), signature)))
    return fail('signature_invalid', 'its signature does not match its content')
  const content = decodeWith('handover', payload, HANDOVER_BYTES_MAX, readContent)
  if (!content.ok) return content
  const first = decodeDecision(content.value.decisions[0] ?? new Uint8Array())
  if (!first.ok || first.value.rekey === undefined) return fail('malformed', 'it names no retired key')
  return ok({ ...content.value, clusterKey, first: { ...first.value, rekey: first.value.rekey } })
}

const readContent = (reader: Reader): HandoverContent => ({
  certificates: new Map(
    reader.list('nodes', LIMITS.membersMax + 1, (items) =>
      items.nested('node', (node) => [node.nodeId('id'), node.bytesExactly('certificate', CERTIFICATE_BYTES)] as const),
    ),
  ),
  decisions: reader.list('decisions', DECISIONS_MAX, (items) => items.view('decision', DECISION_BYTES_MAX)),
  rules: reader.list('rules', HANDOVER_BYTES_MAX, (items) => items.view('rule', RULE_LIMITS.bytesMax + 1024)),
  seen: new Set(
    Buffer.from(reader.view('seen', HANDOVER_BYTES_MAX))
      .toString('hex')
      .match(new RegExp(`.{${ID_DIGITS}}`, 'g')),
  ),
})
