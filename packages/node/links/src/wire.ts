/** The messages between linked registries (X1, X3). Answers may have further members, so that later releases can add some. */
import { LIMITS, STATUSES } from '@rollcall/protocol'
import { type Static, type TSchema, Type } from '@sinclair/typebox'

/** Changes with the terms or the hash of a filter. A node does not use a filter of another format. */
export const FILTER_FORMAT = 1
/** Holds about 25 million terms. */
export const FILTER_BYTES_MAX = 32 * 1024 * 1024
/** Bytes of one change: the position, big-endian, and the new byte. */
export const CHANGE_BYTES = 5

/** Maximum `offset + limit` of a search of links. */
export const DEPTH_MAX = 1_000
export const MATCHED_MAX = 256
export const ANSWER_BYTES_MAX = 8 * 1024 * 1024

const count = (maximum = Number.MAX_SAFE_INTEGER) => Type.Integer({ minimum: 0, maximum })
const text = (maxLength: number) => Type.String({ maxLength })
const list = <T extends TSchema>(item: T, maxItems: number) => Type.Array(item, { maxItems })
const oneOf = <const T extends string>(words: readonly T[]) => Type.Union(words.map((word) => Type.Literal(word)))
const optional = Type.Optional
/** The last millisecond of the year 9999. */
const TimeMs = count(253_402_300_799_999)
const Similarity = Type.Number({ minimum: -(2 ** 31), maximum: 2 ** 31 })

export const FilterSchema = Type.Object({
  format: Type.Literal(FILTER_FORMAT),
  version: Type.String({ pattern: '^[\\w.-]{1,64}$', description: 'Also the ETag.' }),
  bits: Type.Integer({ minimum: 1, maximum: 8 * FILTER_BYTES_MAX }),
  hashes: Type.Integer({ minimum: 1, maximum: 32 }),
  since: optional(Type.String({ description: 'Present if data has only the changes since this version.' })),
  data: Type.String({ description: 'Base64 of the bits, or of changes: 4 bytes of position and the new byte.' }),
})
export type FilterJson = Static<typeof FilterSchema>

/** A character outside the BMP has two units. */
const Text = text(2 * LIMITS.queryCharsMax)
/** A value with commas counts beside its parts. */
const Texts = list(Text, 2 * LIMITS.queryFilterValuesMax)
const closed = { additionalProperties: false }

/** Closed, because a registry that ignored an unknown filter would return entities that were excluded. */
export const QuestionSchema = Type.Union([
  Type.Object({ id: text(64) }, closed),
  Type.Object({ handle: Text, name: Text }, closed),
  Type.Object(
    {
      search: Type.Object(
        {
          text: Text,
          status: oneOf([...STATUSES, 'any']),
          limit: count(DEPTH_MAX),
          categories: optional(Texts),
          tags: optional(Texts),
          allTags: optional(Texts),
          skills: optional(Texts),
          version: optional(Text),
          labels: optional(list(Type.Object({ key: Text, value: optional(Text) }), LIMITS.queryFilterValuesMax)),
          service: optional(Text),
          isStandalone: optional(Type.Boolean()),
          group: optional(Type.Literal('service')),
          type: optional(oneOf(['agent', 'service'])),
          name: optional(Text),
          tool: optional(Text),
          developerId: optional(Text),
          developerHandle: optional(Text),
        },
        closed,
      ),
    },
    closed,
  ),
])
export type Question = Static<typeof QuestionSchema>

const HitSchema = Type.Object({
  id: text(64),
  record: Type.String({ description: 'Base64 of the record with its signed operations.' }),
  // The merge needs these two of all hits, but reads only the records of the best.
  registered_at_ms: TimeMs,
  has_developer: Type.Boolean(),
  status: oneOf(STATUSES),
  suspect: Type.Boolean(),
  inactive_reason: optional(text(64)),
  last_heartbeat_ms: optional(TimeMs),
  as_of_ms: TimeMs,
  home_node: optional(text(64)),
  developer_handle: optional(text(LIMITS.nameCharsMax)),
  fqan: optional(text(512)),
  evidence: optional(Type.Object({ impacts: list(count(2 ** 31), 256), similarity: Similarity })),
  matched: list(Text, MATCHED_MAX),
  matched_tools: list(text(2 * LIMITS.toolNameCharsMax), 16),
})
export type HitJson = Static<typeof HitSchema>

export const AnswerSchema = Type.Object({
  node_id: text(64),
  ttl_seconds: Type.Number({ minimum: 0, maximum: 2 ** 31 }),
  total: count(2 ** 40),
  inactive: optional(count(2 ** 40)),
  statistics: optional(
    Type.Object({
      texts: count(2 ** 32),
      words: list(Type.Object({ word: text(256), count: count(2 ** 32), isExact: Type.Boolean() }), 4_096),
      nearest: optional(Similarity),
      isNamed: optional(Type.Boolean()),
    }),
  ),
  hits: list(HitSchema, DEPTH_MAX),
  cut: optional(
    Type.Boolean({
      description: 'Hits were left out, because the answer would be too large or tools are not indexed yet.',
    }),
  ),
  contents: Type.Record(Type.String(), Type.String(), { description: 'Long values of the records by their hashes.' }),
})
export type AnswerJson = Static<typeof AnswerSchema>

/** Returns true if the value has the schema. Most nodes have no links, so the checks are loaded on demand. */
export const conforming = async <T extends TSchema>(schema: T, value: unknown): Promise<Static<T> | undefined> => {
  const { Check } = await import('@sinclair/typebox/value')
  return Check(schema, value) ? value : undefined
}
