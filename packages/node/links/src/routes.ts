/** `/v1/links`: the links of this node, and what it serves to the nodes that link to it. */
import type { FilterVersion } from '@rollcall/core'
import { bodyText, field, inQuery, notModified, payForList } from '@rollcall/http'
import { type Route, route } from '@rollcall/module'
import { fail, ok, parseJsonObject } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import { answerLink } from './answer.ts'
import type { Link } from './link.ts'
import type { LinkSet } from './links.ts'
import {
  AnswerSchema,
  CHANGE_BYTES,
  conforming,
  FILTER_FORMAT,
  type FilterJson,
  FilterSchema,
  QuestionSchema,
} from './wire.ts'

/** Bytes of a filter that take about as long as one entity of a list. */
const BYTES_PER_ENTITY = 2_048

const LinksSchema = Type.Object({
  links: Type.Array(
    Type.Object({
      name: Type.String(),
      url: Type.String(),
      filter: Type.String({
        enum: ['current', 'stale', 'none'],
        description: 'Without a current filter, every search of links asks this one.',
      }),
      filter_age_seconds: Type.Optional(Type.Number()),
      filter_bytes: Type.Optional(Type.Integer()),
      problem: Type.Optional(Type.String({ description: 'Why the last request for the filter failed.' })),
    }),
  ),
})

const RULES = { access: 'everyone', cost: 'read', served: 'forwarded' } as const

export const linkRoutes = (links: LinkSet): readonly Route[] => [
  route({
    id: 'listLinks',
    endpoint: 'GET /v1/links',
    ...RULES,
    docs: { summary: 'List the linked registries that you may search', tag: 'search', responses: { 200: LinksSchema } },
    handler: ({ request }) => ok({ links: links.openTo(request.principal).map(linkJson) }),
  }),
  route({
    id: 'getFilter',
    endpoint: 'GET /v1/links/filter',
    ...RULES,
    query: inQuery({
      changes: field.flag({ description: 'Accepts the changes since one of the versions in If-None-Match.' }),
    }),
    docs: {
      summary: 'Get the bloom filter of all entities',
      description: 'For nodes that link to this registry. Answers 304 if If-None-Match names the current version.',
      tag: 'search',
      responses: { 200: FilterSchema },
    },
    handler: ({ context, request, reply, query }) => {
      const known = request.headers['if-none-match']?.match(/(?<=")[\w.-]+(?=")/g) ?? []
      const filter = context.registry.search.filter(query.changes ? known : [])
      if (!filter.ok) return filter
      const { version, changes, bytes } = filter.value
      const isKnown = known.some((one) => one === version)
      const size = changes === undefined ? bytes.length : changes.positions.length * CHANGE_BYTES
      const paid = payForList(context, request.callerAddress, isKnown ? 0 : size / BYTES_PER_ENTITY)
      if (!paid.ok) return paid
      // Changes are of no use to another reader.
      reply.header('etag', `"${version}"`).header('cache-control', 'no-store')
      return isKnown ? notModified(reply) : ok(filterJson(filter.value))
    },
  }),
  route({
    id: 'searchForLink',
    endpoint: 'POST /v1/links/search',
    ...RULES,
    body: { schema: () => QuestionSchema, read: (request) => ok(parseJsonObject(bodyText(request))) },
    docs: {
      summary: 'Search this registry for a node that links to it',
      description: 'Returns signed records, and the numbers by which that node merges them. Never asks further links.',
      tag: 'search',
      responses: { 200: AnswerSchema },
    },
    handler: async ({ context, request, body }) => {
      const question = await conforming(QuestionSchema, body)
      return question === undefined
        ? fail('validation_failed', 'invalid body: expected id, handle and name, or a search with known filters')
        : answerLink({ context, request }, question)
    },
  }),
]

const linkJson = ({ name, url, filter: { current, ageMs }, problem }: Link) => ({
  name,
  url,
  filter: current !== undefined ? 'current' : Number.isFinite(ageMs) ? 'stale' : 'none',
  filter_age_seconds: Number.isFinite(ageMs) ? Math.round(ageMs / 100) / 10 : undefined,
  filter_bytes: current?.bytes.length,
  problem,
})

const filterJson = ({ version, bitCount: bits, hashCount: hashes, bytes, changes }: FilterVersion): FilterJson => {
  const head = { format: FILTER_FORMAT, version, bits, hashes } as const
  if (changes === undefined)
    return { ...head, data: Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('base64') }
  const data = Buffer.alloc(changes.positions.length * CHANGE_BYTES)
  let end = 0
  for (const position of changes.positions)
    end = data.writeUInt8(bytes[position] ?? 0, data.writeUInt32BE(position, end))
  return { ...head, since: changes.since, data: data.toString('base64') }
}
