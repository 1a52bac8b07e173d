/**
 * Audit chain of a node (A1): all accepted transitions in order. Each link contains the hash of its predecessor.
 * Verification finds changed, removed, added or moved links. A truncated tail is detected with the heads that peers
 * remember from the node's status.
 */
import {
  decodeWith,
  type Encodable,
  encode,
  equalBytes,
  hashEncoded,
  type Reader,
  type Result,
} from '@rollcall/protocol'
import type { StoreOp } from '../ports/store.ts'
import {
  CHANGE_KIND,
  type Change,
  changeLayout,
  hashOfChange,
  LINK_TEXT_CHARS_MAX,
  readChange,
  withinLimits,
} from './change.ts'

/** Content of a link, see `factLayout` for its encoding. */
export interface AuditFact {
  readonly atMs: number
  /** A `TransitionKind`, `decision` or `change`. */
  readonly kind: string
  /** Id of the entity, developer or decision. */
  readonly subject: string
  readonly from: string
  readonly to: string
  readonly reason: string
  readonly homeNode: string
  /** Time of the latest operation or heartbeat of the entity. */
  readonly changedAtMs: number
  /**
   * Only in links that store format 1 wrote: their stamp as `milliseconds.counter.node`, or null. Their hash covers it
   * in place of `changedAtMs`.
   */
  readonly stamp?: string | null
}

export interface AuditLink {
  /** Starts at 1. */
  readonly number: number
  readonly previous: Uint8Array
  readonly fact: AuditFact
  readonly hash: Uint8Array
  /** In a link of the kind `change`, whose `reason` is its hash. */
  readonly change?: Change
}

/** Last link of a chain, or of its pruned part. Verification starts from it. */
export interface AuditHead {
  readonly number: number
  readonly hash: Uint8Array
}

export const GENESIS: AuditHead = { number: 0, hash: new Uint8Array(32) }

const DOMAIN = 'rollcall/audit/1'
const LINK_BYTES_MAX = 12 * 1024

const factLayout = (fact: AuditFact): Encodable => [
  Math.max(0, Math.round(fact.atMs)),
  fact.kind,
  fact.subject,
  fact.from,
  fact.to,
  fact.reason,
  fact.homeNode,
  fact.stamp === undefined ? fact.changedAtMs : stampLayout(fact.stamp),
]

const stampLayout = (stamp: string | null): Encodable =>
  stamp?.split('.').map((part, index) => (index < 2 ? Number(part) : part)) ?? null

const hashOf = (number: number, previous: Uint8Array, fact: AuditFact): Uint8Array =>
  hashEncoded([DOMAIN, number, previous, factLayout(fact)])

/** Creates the link that follows `head`. */
export const nextLink = (head: AuditHead, fact: AuditFact): AuditLink => {
  const number = head.number + 1
  return { number, previous: head.hash, fact, hash: hashOf(number, head.hash, fact) }
}

/** Creates the link of a change. It has the members of any other link, so that all links are verified alike. */
export const changeLink = (
  head: AuditHead,
  given: Change,
  origin: Pick<AuditFact, 'atMs' | 'changedAtMs'> & { readonly from?: string },
): AuditLink => {
  const change = withinLimits(given)
  const { subject, action: to } = change
  const fact = { kind: CHANGE_KIND, subject, from: '', to, reason: hashOfChange(change), homeNode: '', ...origin }
  return { change, ...nextLink(head, fact) }
}

/** Encodes the number as big-endian, so that the store orders keys by link number. */
export const auditKey = (number: number): Uint8Array => {
  const key = new Uint8Array(8)
  new DataView(key.buffer).setBigUint64(0, BigInt(number))
  return key
}

export const putLink = ({ number, previous, fact, hash, change }: AuditLink): StoreOp => ({
  kind: 'put',
  table: 'audit',
  key: auditKey(number),
  value: encode([number, previous, factLayout(fact), hash, ...(change === undefined ? [] : [changeLayout(change)])]),
})

/** Reads a link of any store format. Links are never converted, because that would change their hashes. */
export const readLinkRow = (value: Uint8Array): Result<AuditLink> => {
  const link = readLink(value, (fact) => ({ changedAtMs: fact.uint('changed at') }))
  if (link.ok) return link
  const stamped = readLink(value, readStamp)
  return stamped.ok ? stamped : link
}

type FactTime = Pick<AuditFact, 'changedAtMs' | 'stamp'>

const readStamp = (fact: Reader): FactTime =>
  fact.optional(() =>
    fact.nested('stamp', (stamp) => {
      const changedAtMs = stamp.uint('time')
      return { changedAtMs, stamp: `${changedAtMs}.${stamp.uint('counter')}.${stamp.nodeId('node')}` }
    }),
  ) ?? { changedAtMs: 0, stamp: null }

const readLink = (value: Uint8Array, readTime: (fact: Reader) => FactTime): Result<AuditLink> =>
  decodeWith('audit link', value, LINK_BYTES_MAX, (reader) =>
    withChange(reader, {
      number: reader.uint('number'),
      previous: reader.bytesExactly('previous hash', 32),
      fact: reader.nested('fact', (fact) => ({
        atMs: fact.uint('at'),
        kind: fact.text('kind', LINK_TEXT_CHARS_MAX),
        subject: fact.text('subject', LINK_TEXT_CHARS_MAX),
        from: fact.text('from', LINK_TEXT_CHARS_MAX),
        to: fact.text('to', LINK_TEXT_CHARS_MAX),
        reason: fact.text('reason', LINK_TEXT_CHARS_MAX),
        homeNode: fact.text('home node', LINK_TEXT_CHARS_MAX),
        ...readTime(fact),
      })),
      hash: reader.bytesExactly('hash', 32),
    }),
  )

const withChange = (reader: Reader, link: AuditLink): AuditLink => {
  const { kind, to: action, subject } = link.fact
  if (kind !== CHANGE_KIND) return link
  return { change: reader.nested('change', (change) => readChange(change, { action, subject })), ...link }
}

/** Returns the reason why `link` is not a valid successor of `head`, or undefined if it is. */
export const breakOf = (head: AuditHead, link: AuditLink): string | undefined => {
  if (link.number !== head.number + 1) return `link ${head.number + 1} is missing`
  if (!equalBytes(link.previous, head.hash)) return 'it does not contain the hash of the previous link'
  if (link.change !== undefined && hashOfChange(link.change) !== link.fact.reason)
    return 'its actor does not match its hash'
  return equalBytes(hashOf(link.number, link.previous, link.fact), link.hash)
    ? undefined
    : 'its content does not match its hash'
}
