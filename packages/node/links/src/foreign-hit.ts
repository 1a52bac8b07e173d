/** Turns a hit of a linked registry into an entity. Its texts come from the signed record, and not from the answer (X6). */
import type { EntityView } from '@rollcall/core'
import type { FoundHit, Origin } from '@rollcall/module'
import {
  Content,
  cutText,
  type EntityId,
  type EntityRecord,
  fillContents,
  formatFqan,
  INACTIVE_REASONS,
  type NodeId,
  nameProblem,
  parseFqan,
  parseNodeId,
  parseRecord,
  toolsIn,
} from '@rollcall/protocol'
import { type Ranked, SIMILARITY_UNIT } from '@rollcall/search'
import type { Link } from './link.ts'
import type { LinkSet } from './links.ts'
import type { AnswerJson, HitJson, Question } from './wire.ts'

const TOOLS_SHOWN_MAX = 3
const DESCRIPTION_CHARS_MAX = 200

/** What the hits of one answer share. */
export class Source {
  readonly origin: Origin
  readonly question: Question
  readonly #texts: AnswerJson['contents']
  readonly #contents = new Map<string, Content | undefined>()

  constructor({ name, url }: Link, question: Question, answer: AnswerJson, nodeId: NodeId) {
    this.origin = { name, url, nodeId, ttlSeconds: answer.ttl_seconds }
    this.question = question
    this.#texts = answer.contents
  }

  /** Returns the text that the answer has under this hash, which may be false. */
  content(hash: string): Content | undefined {
    const text = this.#texts[hash]
    if (!this.#contents.has(hash)) this.#contents.set(hash, text === undefined ? undefined : new Content(text))
    return this.#contents.get(hash)
  }
}

export class ForeignHit implements Ranked {
  readonly id: EntityId
  readonly evidence: Ranked['evidence']
  readonly registeredAtMs: number
  readonly hasDeveloper: boolean
  readonly isSuspect: boolean
  /** Set by `verify` if the hit is genuine. */
  found: FoundHit | undefined
  readonly #json: HitJson
  readonly #source: Source

  constructor(json: HitJson, source: Source) {
    // `verify` compares it with the id of the record.
    this.id = json.id as EntityId
    this.evidence = json.evidence
    this.registeredAtMs = json.registered_at_ms
    this.hasDeveloper = json.has_developer
    this.isSuspect = json.suspect
    this.#json = json
    this.#source = source
  }

  async verify(links: Pick<LinkSet, 'verify'>): Promise<boolean> {
    const parsed = parseRecord(Buffer.from(this.#json.record, 'base64'))
    if (!parsed.ok || !this.#isAsked(parsed.value) || !(await links.verify(parsed.value))) return false
    const record = parsed.value
    if (record.contents?.some(({ hash }) => (this.#source.content(hash)?.hash ?? hash) !== hash)) return false
    fillContents(record, (hash) => this.#source.content(hash))
    const { matched, matched_tools: tools } = this.#json
    const similarity = Math.min(1, Math.max(0, (this.evidence?.similarity ?? 0) / SIMILARITY_UNIT))
    this.found = {
      entity: viewOf(record, this.#json),
      origin: this.#source.origin,
      score: 1,
      breakdown: { semantic_similarity: similarity, availability: Number(this.#json.status === 'active') },
      matched: () => wordsIn(record, matched),
      matchedTools: () => toolsNamed(record, tools),
    }
    return true
  }

  /** A genuine record of another entity or developer must not pass for the one that was asked for. */
  #isAsked({ id, registeredAtMs, developerId }: EntityRecord): boolean {
    const { question } = this.#source
    const isAsStated =
      id === this.id && registeredAtMs === this.registeredAtMs && (developerId !== undefined) === this.hasDeveloper
    if ('id' in question) return isAsStated && id === question.id
    const wanted = 'search' in question ? question.search.developerId?.toLowerCase() : undefined
    return isAsStated && (wanted === undefined || wanted === developerId)
  }
}

const viewOf = (record: EntityRecord, json: HitJson): EntityView => {
  const handle = json.developer_handle
  const fqan = json.fqan === undefined ? undefined : parseFqan(json.fqan)
  const isActive = json.status === 'active'
  return {
    id: record.id,
    record,
    status: json.status,
    suspect: isActive && json.suspect,
    inactiveReason: isActive ? undefined : INACTIVE_REASONS.find((reason) => reason === json.inactive_reason),
    lastBeatMs: json.last_heartbeat_ms,
    asOfMs: json.as_of_ms,
    homeNode: parseNodeId(json.home_node ?? ''),
    duplicateInstance: false,
    health: undefined,
    developerHandle: handle !== undefined && nameProblem(handle) === undefined ? handle : undefined,
    fqan: fqan !== undefined && /^[a-z0-9.-]+$/.test(fqan.host) ? formatFqan(fqan) : undefined,
    nameProblem: undefined,
    lastRejection: undefined,
  }
}

const wordsIn = ({ profile: { name, summary, tags } }: EntityRecord, words: readonly string[]): string[] =>
  words.filter((word) => word !== '' && [name, summary, ...tags].some((text) => text.includes(word)))

const toolsNamed = ({ profile }: EntityRecord, names: readonly string[]) => {
  const tools = names.length === 0 ? [] : toolsIn(profile.tools)
  return names.slice(0, TOOLS_SHOWN_MAX).flatMap((name) => {
    const tool = tools.find((one) => one.name === name)
    if (tool === undefined) return []
    return tool.description ? { name, description: cutText(tool.description, DESCRIPTION_CHARS_MAX) } : { name }
  })
}
