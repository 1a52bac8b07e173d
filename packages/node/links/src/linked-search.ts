/** Searches this registry and its links, and merges what can be verified (X5, X6). */

import type { SearchAnswerHit } from '@rollcall/core'
import { isFallback, isRouted } from '@rollcall/core'
import { nextIteration } from '@rollcall/http'
import type { Finder, FoundHit, LinkedAnswer, SearchInput } from '@rollcall/module'
import { compareForms, type EntityId, fail, ok, type Result } from '@rollcall/protocol'
import { type Merged, mergeRankings, type Ranked, SCALE_HITS } from '@rollcall/search'
import { askLinks, type LinkAsker, type Part, reportOf } from './ask-links.ts'
import type { ForeignHit } from './foreign-hit.ts'
import { failed } from './link-client.ts'
import { DEPTH_MAX } from './wire.ts'

type Hit = ForeignHit | (Ranked & { readonly found: FoundHit })

const CURSOR = /^links\.(\d{1,9})$/

export const searchWithLinks = async (
  finder: Finder,
  caller: LinkAsker,
  input: SearchInput,
): Promise<Result<LinkedAnswer>> => {
  const page = pageOf(input, caller)
  if (!page.ok) return page
  const { start, end } = page.value
  const depth = input.kind === 'search' ? Math.max(end, SCALE_HITS) : 1
  const [local, asked] = await Promise.all([
    finder.search(caller, fromStart(input, depth)),
    askLinks(caller, input, depth),
  ])
  if (!local.ok) return local
  if (!asked.ok) return asked
  const { parts } = asked.value
  const own = { statistics: local.value.statistics, hits: local.value.hits.map(ranked) }
  const request = input.kind === 'search' ? input.request : { text: '' }
  const merge = (): Merged<Hit> => {
    const lists = [own, ...parts]
    if (input.kind === 'search') return mergeRankings<Hit>(request, lists, { count: end, nowMs: local.value.asOfMs })
    const unique = new Map<EntityId, Hit>(lists.flatMap(({ hits }) => hits.map((hit) => [hit.id, hit] as const)))
    return { hits: [...unique.values()].map((hit) => ({ hit, score: 1 })), isWeak: false }
  }
  const merged = await verified(caller, parts, merge)

  const copies = copiesOf([own, ...parts].flatMap(({ hits }): readonly Hit[] => hits))
  const hits = merged.hits.slice(start, end).flatMap(({ hit, score }) => shown(copies.get(hit.id) ?? [], score))
  for (const { origin, entity } of hits)
    if (origin !== undefined) caller.set.noteShown(caller.request.callerAddress, entity.id)
  const repeated = [...copies.values()].reduce((sum, { length }) => sum + length - 1, 0)
  const totalFound = parts.reduce((sum, { total }) => sum + total, local.value.totalFound - repeated)
  const inactiveFound = parts.reduce((sum, { inactive }) => sum + inactive, local.value.inactiveFound ?? 0)
  const isWeak = merged.isWeak && totalFound > 0
  return ok({
    hits,
    totalFound,
    localFound: local.value.totalFound,
    ...(totalFound === 0 && (inactiveFound > 0 || local.value.inactiveFound !== undefined) ? { inactiveFound } : {}),
    ...(isWeak ? { weak: true } : {}),
    ...(local.value.partial ? { partial: true } : {}),
    nextCursor: merged.hits.length >= end && end < totalFound ? `links.${end}` : undefined,
    asOfMs: local.value.asOfMs,
    links: reportOf(asked.value),
  })
}

/** Each page asks for all results up to its end, because no registry knows how many of them earlier pages took. */
const pageOf = (input: SearchInput, { links }: LinkAsker): Result<{ readonly start: number; readonly end: number }> => {
  if (input.kind !== 'search') return ok({ start: input.offset, end: links.length + 1 })
  const { cursor = 'links.0', offset, limit } = input.request
  const start = Number(CURSOR.exec(cursor)?.[1]) + offset
  if (Number.isNaN(start))
    return fail('validation_failed', 'invalid cursor: expected that of the previous page of the same search')
  if (start < DEPTH_MAX) return ok({ start, end: Math.min(DEPTH_MAX, start + limit) })
  return fail('validation_failed', `a search of links ends after ${DEPTH_MAX} results; add words or filters`)
}

const fromStart = (input: SearchInput, limit: number): SearchInput => {
  if (input.kind !== 'search') return { ...input, offset: 0 }
  const { cursor: _, ...request } = input.request
  return { kind: 'search', request: { ...request, limit, offset: 0, isComparable: true } }
}

const ranked = (found: SearchAnswerHit): Hit => {
  const { id, record } = found.entity
  const { registeredAtMs, developerId } = record
  const { evidence } = found
  return {
    id,
    evidence,
    registeredAtMs,
    hasDeveloper: developerId !== undefined,
    isSuspect: isFallback(found.entity),
    found,
  }
}

/**
 * Merges until all copies of the chosen entities are verified. Only those are read, of up to a thousand hits per link. A link
 * that fails in two rounds loses all hits that are not verified yet, so that it cannot cause many rounds.
 */
const verified = async ({ set }: LinkAsker, parts: readonly Part[], merge: () => Merged<Hit>): Promise<Merged<Hit>> => {
  const warned = new Set<Part>()
  for (;;) {
    const merged = merge()
    const chosen = new Set(merged.hits.map(({ hit }) => hit.id))
    const areValid = await Promise.all(
      parts.map(async (part) => {
        const rejected = await rejectedOf(
          set,
          part.hits.filter(({ id, found }) => !found && chosen.has(id)),
        )
        if (rejected.size === 0) return true
        part.hits = part.hits.filter((hit) => !rejected.has(hit) && (hit.found !== undefined || !warned.has(part)))
        part.total = part.hits.length
        part.failure = failed('some of its results failed verification and were left out')
        warned.add(part)
        return false
      }),
    )
    if (areValid.every(Boolean)) return merged
  }
}

/** Hits that are read before other work runs. */
const BATCH = 20

const rejectedOf = async (set: LinkAsker['set'], hits: readonly ForeignHit[]): Promise<Set<ForeignHit>> => {
  const rejected = new Set<ForeignHit>()
  for (let start = 0; start < hits.length; start += BATCH) {
    if (start > 0) await nextIteration()
    const batch = hits.slice(start, start + BATCH)
    await Promise.all(batch.map(async (hit) => (await hit.verify(set)) || rejected.add(hit)))
  }
  return rejected
}

const copiesOf = (hits: readonly Hit[]): Map<EntityId, Hit[]> => {
  const copies = new Map<EntityId, Hit[]>()
  for (const hit of hits) copies.set(hit.id, [...(copies.get(hit.id) ?? []), hit])
  return copies
}

/** Orders the verified copies of an entity: that of this registry, then by the latest operation, then active ones. */
export const bestCopies = (copies: readonly Hit[]): FoundHit[] =>
  copies
    .flatMap(({ found }) => found ?? [])
    .sort(
      (a, b) =>
        Number(a.origin !== undefined) - Number(b.origin !== undefined) ||
        compareForms(b.entity.record.form, a.entity.record.form) ||
        b.entity.record.updatedAtMs - a.entity.record.updatedAtMs ||
        Number(isRouted(b.entity)) - Number(isRouted(a.entity)),
    )

const shown = (copies: readonly Hit[], score: number): FoundHit[] => {
  const [best, ...others] = bestCopies(copies)
  if (best === undefined) return []
  const alsoIn = others.flatMap(({ origin }) => origin?.name ?? [])
  return [{ ...best, score, breakdown: { ...best.breakdown, text_relevance: score }, alsoIn }]
}
