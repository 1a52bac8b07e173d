/**
 * Verifies an audit chain link by link, from outside the node that stores it (A1). Computes every hash here and
 * compares the links with the heads that other nodes remember.
 */
import { type AuditHead, breakOf, GENESIS, type HeadCheck } from '@rollcall/core'
import { equalBytes, type Json } from '@rollcall/protocol'
import { readLink } from './read-link.ts'

/** Head of the chain as another node remembers it. */
export interface Witness {
  readonly node: string
  readonly head: AuditHead
}

export interface Chain {
  /** Returns the links after number `after`, oldest first. Empty at the end of the chain. */
  readonly linksAfter: (after: number) => Promise<readonly Json[]>
  /** Oldest link that the node reports. Earlier ones were pruned. */
  readonly oldest: number
  /** Newest link that the node reports. */
  readonly length: number
  readonly witnesses: readonly Witness[]
  /** Older heads, which the witnesses have kept. */
  readonly kept?: HeadCheck
}

export interface Walked {
  /** Number of the last valid link. */
  readonly end: number
  /** Undefined if the whole chain is valid. */
  readonly broken: Break | undefined
}

export interface Break {
  readonly firstBrokenId: number
  readonly reason: string
  /** When a witness last saw the chain as it was before, if that is known. */
  readonly afterMs?: number
}

/** Verifies the chain with one page of links in memory at a time. */
export const walkChain = async (chain: Chain): Promise<Walked> => {
  let head: AuditHead | undefined = chain.oldest > 1 ? undefined : GENESIS
  const startsAfter = Math.max(0, chain.oldest - 1)
  for (;;) {
    const after: number = head?.number ?? startsAfter
    const page = await chain.linksAfter(after)
    if (page.length === 0)
      return {
        end: after,
        broken: endBreak(chain, after) ?? chain.kept?.breakAt(after, (ms) => new Date(ms).toISOString()),
      }
    for (const json of page) {
      const link = readLink(json)
      const expected: number = (head?.number ?? startsAfter) + 1
      if (link === undefined) return brokenAt(expected, 'malformed link')
      // The hash of the pruned links can only be taken from the node itself.
      head ??= { number: startsAfter, hash: link.previous }
      const reason = breakOf(head, link) ?? contradiction(chain.witnesses, link)
      if (reason !== undefined) return brokenAt(expected, reason)
      head = link
      chain.kept?.onLink(link)
    }
  }
}

const brokenAt = (firstBrokenId: number, reason: string): Walked => ({
  end: firstBrokenId - 1,
  broken: { firstBrokenId, reason },
})

const contradiction = (witnesses: readonly Witness[], link: AuditHead): string | undefined => {
  const other = witnesses.find(({ head }) => head.number === link.number && !equalBytes(head.hash, link.hash))
  return other === undefined ? undefined : `${other.node} remembers a different link with this number`
}

/** Returns an error if the chain must continue after link `end`. */
const endBreak = ({ witnesses, length }: Chain, end: number): Break | undefined => {
  const further = witnesses.find(({ head }) => head.number > end)
  if (further !== undefined) {
    const reason = `${further.node} remembers link ${further.head.number}: the tail is missing or unreadable`
    return { firstBrokenId: end + 1, reason }
  }
  if (length <= end) return undefined
  return { firstBrokenId: end + 1, reason: `the node reports ${length} links but does not return this one` }
}
