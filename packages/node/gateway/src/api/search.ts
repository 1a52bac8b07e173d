/** `POST /v1/search` and `GET /v1/search`. */

import { GroupedAnswerSchema, type SearchAnswerJson } from '@rollcall/answers'
import type { SearchAnswer, SearchAnswerHit } from '@rollcall/core'
import { bodyText, isoTime, queryOf, type RouteDocs, unknownNames } from '@rollcall/http'
import type { CardResult, FoundHit, LinkedAnswer } from '@rollcall/module'
import { type SearchInput, unansweredIn } from '@rollcall/module'
import { type EntityId, isWellFormedJson, type JsonObject, ok, parseJsonObject, type Result } from '@rollcall/protocol'
import type { FastifyReply, FastifyRequest } from 'fastify'
import type { GatewayContext } from '../context.ts'
import { type Route, route } from '../route.ts'
import { listedEntityJson, withFields } from '../views/entity-view.ts'
import { foreignJson } from '../views/foreign-view.ts'
import { type ParsedSearch, SEARCH_FIELDS, searchIn } from './parse-search.ts'
import { groupsOf, REPEATED } from './search-groups.ts'

/** Maximum total length of the cards in one response, characters. */
const CARD_CHARS_MAX = 512 * 1024

const docs: RouteDocs = { summary: 'Search entities', tag: 'search', responses: { 200: GroupedAnswerSchema } }

const bodyFields = (request: FastifyRequest): JsonObject | undefined => {
  const body = bodyText(request)
  return body === '' ? {} : (parseJsonObject(body) ?? formFields(body))
}

export const searchRoutes: readonly Route[] = [
  route({
    id: 'search',
    endpoint: 'POST /v1/search',
    isOfZynd: true,
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    body: {
      ...searchIn(bodyFields),
      warnings: (request) => unknownNames('field', bodyFields(request) ?? {}, [...SEARCH_FIELDS]),
    },
    docs,
    handler: ({ context, reply, body }) => search(context, body, reply),
  }),
  route({
    id: 'searchByQuery',
    endpoint: 'GET /v1/search',
    isOfZynd: true,
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    query: searchIn(queryOf),
    docs,
    handler: ({ context, reply, query }) => search(context, query, reply),
  }),
]

/**
 * Parses a URL-encoded form, as sent by `curl -d query=weather`. Returns undefined for other bodies. Reads the body in
 * one pass and keeps few unknown fields, because a body can hold 16,000 fields.
 */
const formFields = (body: string): JsonObject | undefined => {
  if (!/^[\w.-]+=/.test(body)) return undefined
  const fields = new Map<string, string[]>()
  for (const [name, value] of new URLSearchParams(body)) {
    if (!SEARCH_FIELDS.has(name) && fields.size > SEARCH_FIELDS.size) continue
    const values = fields.get(name)
    if (values === undefined) fields.set(name, [value])
    else values.push(value)
  }
  return Object.fromEntries(
    [...fields].map(([name, values]) => [name, values.length === 1 ? (values[0] ?? '') : values]),
  )
}

const search = async (
  context: GatewayContext,
  { input, hasCards, isFederated, groupsImplied, ignored }: ParsedSearch,
  reply: FastifyReply,
): Promise<Result<SearchAnswerJson>> => {
  const { clock, finder } = context
  const { request } = reply
  const startedMs = clock.monotonicMs()
  const found = await finder.search({ context, request }, input, isFederated)
  if (!found.ok) return found
  const latencyMs = clock.monotonicMs() - startedMs
  // Those who read the feed may not be allowed to use the links.
  context.activity.searched(found.value.localFound ?? found.value.totalFound, latencyMs)
  const cards = hasCards ? await cardsOf(context, found.value, request.callerAddress) : undefined
  const groups = await groupsOf(context, request.principal, found.value.hits, groupsImplied)
  return ok({
    ...answerJson(context, input, { cards, groups, latencyMs: clock.monotonicMs() - startedMs, ...found.value }),
    ...(ignored.length === 0 ? {} : { ignored_fields: [...ignored] }),
  })
}

/** Returns the cards of the best hits up to the size limit. Agents control the size of their cards. */
const cardsOf = async (
  context: GatewayContext,
  answer: SearchAnswer,
  caller: string,
): Promise<ReadonlyMap<EntityId, CardResult>> => {
  const entities = answer.hits.map(({ entity }) => entity)
  const found = await context.cards.many(entities, caller)
  let charsLeft = CARD_CHARS_MAX
  const fitting = new Map<EntityId, CardResult>()
  for (const { id } of entities) {
    const card = found.get(id)
    if (card === undefined || card.text.length > charsLeft) continue
    charsLeft -= card.text.length
    fitting.set(id, card)
  }
  return fitting
}

const cardJson = (shown: CardResult | undefined) => {
  const card = shown === undefined ? undefined : parseJsonObject(shown.text)
  // Half a character in one card would make strict parsers reject all results.
  if (shown === undefined || card === undefined || !isWellFormedJson(card)) return {}
  return { card, card_signature: shown.signature, card_age_seconds: shown.ageSeconds }
}

const matchedJson = (hit: SearchAnswerHit) => {
  const matched = hit.matched?.() ?? []
  const tools = hit.matchedTools?.() ?? []
  return {
    ...(matched.length === 0 ? {} : { matched: [...matched] }),
    ...(tools.length === 0 ? {} : { matched_tools: [...tools] }),
  }
}

const originJson = ({ entity, origin, alsoIn }: FoundHit) => ({
  ...(origin === undefined ? {} : foreignJson(entity, origin)),
  ...(alsoIn === undefined || alsoIn.length === 0 ? {} : { also_in: [...alsoIn] }),
})

/** Zynd's clients require a number in each of these fields (zynd-wire.md §4.2). */
const NO_BREAKDOWN = { text_relevance: 0, semantic_similarity: 0, trust_score: 0, freshness: 0, availability: 0 }

const answerJson = (
  context: GatewayContext,
  input: SearchInput,
  found: LinkedAnswer & {
    readonly cards: ReadonlyMap<EntityId, CardResult> | undefined
    readonly groups: ReadonlyMap<SearchAnswerHit, object>
    readonly latencyMs: number
  },
): SearchAnswerJson => {
  const ttlSeconds = context.settings.heartbeat.inactiveThresholdSeconds
  const { nodeId } = context.registry.cluster
  const offset = input.kind === 'search' ? input.request.offset : input.offset
  const isPaged = input.kind === 'search' && input.request.cursor === undefined && found.links === undefined
  const shown = found.hits.filter((hit) => found.groups.get(hit) !== REPEATED)
  const foreignCount = found.links === undefined ? 0 : found.hits.filter(({ origin }) => origin !== undefined).length
  return {
    results: shown.map((hit) =>
      withFields(listedEntityJson(hit.entity, hit.origin ?? { ttlSeconds, nodeId }), {
        score: hit.score,
        score_breakdown: { ...NO_BREAKDOWN, ...hit.breakdown },
        ...matchedJson(hit),
        ...found.groups.get(hit),
        ...originJson(hit),
        ...cardJson(found.cards?.get(hit.entity.id)),
      }),
    ),
    total_found: found.totalFound - (found.hits.length - shown.length),
    ...(found.inactiveFound === undefined ? {} : { inactive_found: found.inactiveFound }),
    ...(found.weak ? { weak: true } : {}),
    offset,
    has_more: found.nextCursor !== undefined || (isPaged && offset + found.hits.length < found.totalFound),
    ...(found.nextCursor === undefined ? {} : { next_cursor: found.nextCursor }),
    search_stats: {
      local_results: found.hits.length - foreignCount,
      gossip_results: 0,
      federated_results: foreignCount,
      peers_queried: found.links?.asked.length ?? 0,
      latency_ms: found.latencyMs,
    },
    node_id: context.registry.cluster.nodeId,
    as_of: isoTime(found.asOfMs),
    complete: !found.partial && unansweredIn(found.links).length === 0,
    ...(found.links === undefined ? {} : { links: found.links }),
  }
}
