/** Chooses the links for a search by their filters, and asks them at once (X4). */

import type { LinksReport } from '@rollcall/answers'
import { payForList } from '@rollcall/http'
import type { Asker, SearchInput } from '@rollcall/module'
import { fail, ok, parseNodeId, type Result, type SearchStatistics } from '@rollcall/protocol'
import { type WantedTerms, wantedTerms } from '@rollcall/search'
import { ForeignHit, Source } from './foreign-hit.ts'
import type { Link } from './link.ts'
import { failed, type LinkFailure } from './link-client.ts'
import type { LinkSet } from './links.ts'
import type { Question } from './wire.ts'

/** A caller with the links that it may use. */
export interface LinkAsker extends Asker {
  readonly links: readonly Link[]
  readonly set: Pick<LinkSet, 'verify' | 'noteShown'>
}

/** The part of one link in a search. Verification removes hits. */
export interface Part {
  readonly link: Link
  hits: readonly ForeignHit[]
  total: number
  readonly inactive: number
  readonly statistics: SearchStatistics | undefined
  /** Why results of the link may be missing. */
  failure: LinkFailure | undefined
}

export interface Asked {
  /** The most promising first. */
  readonly parts: readonly Part[]
  readonly skipped: readonly Link[]
}

/** A request to a link takes about as long as this many of its hits. */
const HITS_PER_REQUEST = 10

export const askLinks = async (
  { context, request, links }: LinkAsker,
  input: SearchInput,
  depth: number,
): Promise<Result<Asked>> => {
  const { question, wanted } = questionOf(input, depth)
  const promises = links.map((link) => ({ link, promise: question && link.promiseFor(wanted) }))
  const skipped = promises.filter(({ promise }) => promise === undefined).map(({ link }) => link)
  const chosen = promises
    .flatMap(({ link, promise }) => (promise === undefined ? [] : { link, promise }))
    .sort((a, b) => b.promise - a.promise)
  const paid = payForList(context, request.callerAddress, chosen.length * (depth + HITS_PER_REQUEST))
  if (!paid.ok) return paid
  if (context.isStopping()) return fail('node_not_ready', 'the node is stopping')
  const parts = question === undefined ? [] : await Promise.all(chosen.map(({ link }) => ask(link, question, depth)))
  return ok({ parts, skipped })
}

/** Also counts the outcome of each link. */
export const reportOf = ({ parts, skipped }: Asked): LinksReport => {
  for (const link of skipped) link.count('skipped')
  for (const { link, failure } of parts)
    link.count(failure === undefined ? 'answered' : failure.isLate ? 'late' : 'failed')
  return {
    asked: parts.map(({ link }) => link.name),
    skipped: skipped.map(({ name }) => name),
    late: parts.filter(({ failure }) => failure?.isLate).map(({ link }) => link.name),
    failed: parts.flatMap(({ link, failure }) =>
      failure?.isLate === false ? { name: link.name, reason: failure.reason } : [],
    ),
  }
}

const ANYTHING: WantedTerms = { clauses: [], words: [] }

const questionOf = (input: SearchInput, limit: number): { question: Question | undefined; wanted: WantedTerms } => {
  if (input.kind === 'search') {
    const { offset: _, cursor: __, ...request } = input.request
    // The cast only drops `readonly`.
    return { question: { search: { ...request, limit } } as Question, wanted: wantedTerms(input.request) }
  }
  if (input.kind === 'id') return { question: { id: input.id }, wanted: { clauses: [[input.id]], words: [] } }
  return { question: input.kind === 'name' ? { handle: input.handle, name: input.name } : undefined, wanted: ANYTHING }
}

const ask = async (link: Link, question: Question, depth: number): Promise<Part> => {
  const empty = { link, hits: [], total: 0, inactive: 0, statistics: undefined }
  const answer = await link.ask(question)
  if (!answer.ok) return { ...empty, failure: answer }
  const { node_id, hits, total, inactive = 0, statistics, cut } = answer.value
  const nodeId = parseNodeId(node_id)
  if (nodeId === undefined) return { ...empty, failure: failed('its answer has an invalid format') }
  const source = new Source(link, question, answer.value, nodeId)
  const unique = new Map(hits.slice(0, depth).map((hit) => [hit.id, hit]))
  return {
    link,
    hits: [...unique.values()].map((hit) => new ForeignHit(hit, source)),
    total: 'search' in question ? Math.max(total, unique.size) : unique.size,
    inactive,
    statistics,
    failure: cut ? failed('it left out results to keep its answer small, or is still indexing tools') : undefined,
  }
}
