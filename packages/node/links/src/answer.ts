/** Answers the search of a linked registry from this registry alone, so that links are not followed further (X3). */

import type { SearchAnswer, SearchAnswerHit } from '@rollcall/core'
import { nextIteration, payForList, statusJson, withoutEmpty } from '@rollcall/http'
import type { Call, SearchInput } from '@rollcall/module'
import { ok, type ProfileField, parseEntityId, type Result, type SearchRequest } from '@rollcall/protocol'
import { ANSWER_BYTES_MAX, type AnswerJson, type HitJson, MATCHED_MAX, type Question } from './wire.ts'

/** Bytes of the tools and instructions of the best hits of a search. Further hits come without them. */
export const DETAIL_BYTES_MAX = 512 * 1024
/** Leaves room for the statistics. */
const HITS_BYTES_MAX = ANSWER_BYTES_MAX - 512 * 1024
/** Every result shows these. */
const SHOWN: readonly ProfileField[] = ['summary', 'tags']
const HITS_AT_ONCE = 50
/** Bytes of an answer that take about as long as one entity of a list. */
const BYTES_PER_ENTITY = 2_048

export const answerLink = async (
  call: Pick<Call, 'context' | 'request'>,
  question: Question,
): Promise<Result<AnswerJson>> => {
  const { context, request } = call
  const found = await context.finder.search(call, inputOf(question))
  if (!found.ok) return found
  const { totalFound: total, inactiveFound: inactive, statistics } = found.value
  const { bytes, ...listed } = await listOf(found.value, 'search' in question ? DETAIL_BYTES_MAX : HITS_BYTES_MAX)
  const paid = payForList(context, request.callerAddress, bytes / BYTES_PER_ENTITY)
  if (!paid.ok) return paid
  return ok({
    node_id: context.registry.cluster.nodeId,
    ttl_seconds: context.settings.heartbeat.inactiveThresholdSeconds,
    total,
    ...(inactive === undefined ? {} : { inactive }),
    // The cast only drops `readonly`.
    ...(statistics === undefined ? {} : { statistics: statistics as NonNullable<AnswerJson['statistics']> }),
    ...(found.value.partial ? { cut: true } : {}),
    ...listed,
  })
}

const inputOf = (question: Question): SearchInput => {
  if ('search' in question)
    return { kind: 'search', request: { ...question.search, offset: 0, isComparable: true } as SearchRequest }
  if ('handle' in question) return { kind: 'name', ...question, offset: 0 }
  const id = parseEntityId(question.id)
  return id === undefined ? { kind: 'nothing', offset: 0 } : { kind: 'id', id, offset: 0 }
}

const sizeOf = (value: unknown): number => Buffer.byteLength(JSON.stringify(value))

const listOf = async (found: SearchAnswer, detailBytesMax: number) => {
  const hits: HitJson[] = []
  const contents: Record<string, string> = {}
  let [bytes, detailBytes] = [0, 0]
  for (const hit of found.hits) {
    if (hits.length > 0 && hits.length % HITS_AT_ONCE === 0) await nextIteration()
    const json = hitJson(hit)
    const added: Record<string, string> = {}
    for (const { field, hash, size, content } of hit.entity.record.contents ?? []) {
      if (content === undefined || hash in contents) continue
      if (!SHOWN.includes(field) && detailBytes + size > detailBytesMax) continue
      if (!SHOWN.includes(field)) detailBytes += size
      added[hash] = content.text
    }
    bytes += sizeOf(json) + sizeOf(added)
    if (bytes > HITS_BYTES_MAX) return { hits, contents, bytes, cut: true }
    hits.push(json)
    Object.assign(contents, added)
  }
  return { hits, contents, bytes }
}

const hitJson = ({ entity, evidence, matched, matchedTools }: SearchAnswerHit): HitJson => ({
  id: entity.id,
  record: Buffer.from(entity.record.bytes).toString('base64'),
  registered_at_ms: entity.record.registeredAtMs,
  has_developer: entity.record.developerId !== undefined,
  suspect: false,
  ...statusJson(entity),
  as_of_ms: Math.round(entity.asOfMs),
  matched: (matched?.() ?? []).slice(0, MATCHED_MAX),
  matched_tools: (matchedTools?.() ?? []).map(({ name }) => name),
  ...withoutEmpty({
    inactive_reason: entity.inactiveReason,
    last_heartbeat_ms: entity.lastBeatMs,
    home_node: entity.homeNode,
    developer_handle: entity.developerHandle,
    fqan: entity.fqan,
    evidence: evidence && { impacts: [...evidence.impacts], similarity: evidence.similarity },
  }),
})
