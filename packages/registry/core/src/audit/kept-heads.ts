/**
 * Old heads of the audit chains of peers (A1b). The latest head is not enough, because a rewritten chain replaces it once it has grown
 * beyond its old length.
 */
import {
  decodeWith,
  type Encodable,
  encodeAuditHead,
  equalBytes,
  type NodeId,
  type Reader,
  type Result,
  readAuditHead,
  type SignedAuditHead,
  utf8,
  WALL_MS_MAX,
} from '@rollcall/protocol'
import type { AuditHead } from './chain.ts'

export interface KeptHead {
  readonly head: SignedAuditHead
  /** When the witness last saw it as the end of the chain. */
  readonly seenAtMs: number
}

const ROW_BYTES_MAX = 256

/** Sorts by node and time. */
export const keptHeadKey = (node: NodeId, seenAtMs: number): Uint8Array =>
  utf8(`${node}/${String(seenAtMs).padStart(16, '0')}`)

export const keptHeadLayout = ({ head, seenAtMs }: KeptHead): Encodable => [encodeAuditHead(head), seenAtMs]

export const readKeptHead = (reader: Reader): KeptHead => ({
  head: reader.nested('head', readAuditHead),
  seenAtMs: reader.uint('seen at', WALL_MS_MAX),
})

export const readKeptHeadRow = (value: Uint8Array): Result<KeptHead> =>
  decodeWith('kept head', value, ROW_BYTES_MAX, readKeptHead)

export interface WitnessedHead {
  readonly node: string
  readonly head: AuditHead
  readonly seenAtMs: number
}

export interface HeadBreak {
  readonly firstBrokenId: number
  readonly reason: string
  /** The last time at which a witness saw the chain as it was before. */
  readonly afterMs: number
}

/** Compares a chain, link by link, with the heads that its peers have kept. */
export class HeadCheck {
  readonly #unmatched = new Map<number, readonly WitnessedHead[]>()

  /** @param oldest number of the first link that was not pruned. */
  constructor(heads: readonly WitnessedHead[], oldest: number) {
    for (const one of heads)
      if (one.head.number >= oldest)
        this.#unmatched.set(one.head.number, [...(this.#unmatched.get(one.head.number) ?? []), one])
  }

  onLink({ number, hash }: AuditHead): void {
    const heads = this.#unmatched.get(number)
    if (heads !== undefined)
      this.#unmatched.set(
        number,
        heads.filter(({ head }) => !equalBytes(head.hash, hash)),
      )
  }

  /** @param end number of the last link. */
  breakAt(end: number, formatTime: (ms: number) => string): HeadBreak | undefined {
    const lost = [...this.#unmatched.values()].flat().sort((one, other) => other.seenAtMs - one.seenAtMs)
    const [latest] = lost
    if (latest === undefined) return undefined
    const { node, head, seenAtMs } = latest
    return {
      firstBrokenId: lost.reduce((least, one) => Math.min(least, one.head.number), end + 1),
      reason: `${node} remembers link ${head.number} from ${formatTime(seenAtMs)}, which is ${head.number > end ? 'missing' : 'different'} now: the log was restored or rewritten after that`,
      afterMs: seenAtMs,
    }
  }
}
