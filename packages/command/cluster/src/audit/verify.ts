/** Verifies the audit chain of one node without trusting any single node. */
import { type RollcallClient, RollcallError } from '@rollcall/client'
import { HeadCheck } from '@rollcall/core'
import { equalBytes, isJsonObject, type Json, type JsonObject } from '@rollcall/protocol'
import { type Break, walkChain } from './walk.ts'
import type { Witnesses } from './witnesses.ts'

export interface ChainResult {
  readonly nodeId: string
  readonly result: 'ok' | 'broken' | 'tail_unwitnessed'
  /** Number of the newest link that was verified. */
  readonly length: number
  readonly oldest: number
  readonly firstBrokenId?: number
  readonly reason?: string
  readonly afterMs?: number
  /** Nodes that have left the cluster with their chains. */
  readonly gaps: readonly JsonObject[]
  /** Nodes whose remembered heads were compared with the chain. */
  readonly witnesses: readonly string[]
  /** Result that the node reports about itself. */
  readonly selfReported: string
}

export interface Evidence extends Pick<Witnesses, 'witnessesOf' | 'keptHeadsOf'> {
  /** Heads that were seen before it do not count, so that a known restore does not hide later faults. */
  readonly sinceMs: number
}

const PAGE = 1_000
const ATTEMPTS = 3
const UNWITNESSED =
  'all links are valid, but no reachable node remembers a head of this chain: a truncated tail would go undetected'
/** Time for a node to write links to disk that it has already announced. */
const WRITE_DELAY_MS = 3_000

/** Calls `onLinks` with the number of links verified so far. @throws RollcallError if the node does not answer. */
export const verifyNode = async (
  client: RollcallClient,
  evidence: Evidence,
  onLinks: (upTo: number) => void,
): Promise<ChainResult> => {
  for (let attempt = 1; ; attempt++) {
    const report = await client.auditReport()
    const verdict = await verifyAgainst(client, report, evidence, onLinks)
    if (verdict.result !== 'broken' || attempt === ATTEMPTS) return verdict
    // Try again if the node pruned its oldest links during the verification.
    const again = await client.auditReport()
    if (numberOf(again.oldest) === numberOf(report.oldest)) return verdict
  }
}

const verifyAgainst = async (
  client: RollcallClient,
  report: JsonObject,
  { witnessesOf, keptHeadsOf, sinceMs }: Evidence,
  onLinks: (upTo: number) => void,
): Promise<ChainResult> => {
  const all = await keptHeadsOf(textOf(report.node_id))
  // A head that was also kept has a time, and counts with that.
  const remembered = witnessesOf(textOf(report.node_id)).filter(
    ({ head }) => !all.some((one) => equalBytes(one.head.hash, head.hash)),
  )
  const oldest = numberOf(report.oldest)
  const length = numberOf(report.length)
  // Heads of pruned links cannot be compared, and the head of an empty chain says nothing about a longer one.
  const witnesses = remembered.filter(({ head }) => length === 0 || head.number >= Math.max(1, oldest))
  const kept = all.filter(({ head, seenAtMs }) => seenAtMs >= sinceMs && head.number >= oldest)
  const waitUntil = performance.now() + WRITE_DELAY_MS
  const linksAfter = async (after: number): Promise<readonly Json[]> => {
    onLinks(after)
    for (;;) {
      const links = linksOf(await client.auditLinks({ after, limit: PAGE }), client.registry)
      if (links.length > 0 || after >= length || performance.now() > waitUntil) return links
      await new Promise((resolve) => setTimeout(resolve, 200))
    }
  }
  const { end, broken } = await walkChain({ oldest, length, witnesses, linksAfter, kept: new HeadCheck(kept, oldest) })
  const names = [...new Set([...witnesses, ...kept].map(({ node }) => node))]
  const gaps = Array.isArray(report.gaps) ? report.gaps.filter(isJsonObject) : []
  const selfReported = textOf(report.result)
  const found = { nodeId: textOf(report.node_id), length: end, oldest, witnesses: names, selfReported, gaps }
  const first = earlier(broken, selfReportedBreak(report, sinceMs))
  if (first !== undefined) return { ...found, result: 'broken', ...first }
  if (names.length > 0) return { ...found, result: 'ok' }
  return { ...found, result: 'tail_unwitnessed', reason: UNWITNESSED }
}

/** Break that the node reports itself. It may have asked peers that are unreachable from here. */
const selfReportedBreak = (
  { result, first_broken_id: id, reason, broken_after }: JsonObject,
  sinceMs: number,
): Break | undefined => {
  const afterMs = Date.parse(textOf(broken_after))
  if (result !== 'broken' || afterMs < sinceMs) return undefined
  return {
    firstBrokenId: numberOf(id),
    reason: `reported by the node: ${textOf(reason)}`,
    ...(afterMs >= 0 && { afterMs }),
  }
}

const earlier = (a: Break | undefined, b: Break | undefined): Break | undefined => {
  if (a === undefined || b === undefined) return a ?? b
  return b.firstBrokenId < a.firstBrokenId ? b : a
}

const linksOf = ({ links }: JsonObject, registry: string): readonly Json[] => {
  if (Array.isArray(links) && (links as readonly Json[]).every(isJsonObject)) return links
  throw new RollcallError(
    'unreachable',
    `unexpected answer from ${registry}: no audit links; check that it is a registry`,
    {
      registry,
    },
  )
}

const numberOf = (value: Json | undefined): number => (typeof value === 'number' ? value : 0)
const textOf = (value: Json | undefined): string => (typeof value === 'string' ? value : '')
