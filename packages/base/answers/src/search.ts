/** Results of a search, and where they come from. */
import { type Static, Type } from '@sinclair/typebox'
import { EntityRef } from './entities.ts'
import { Time } from './parts.ts'
import { routesSchema, ServiceSchema } from './services.ts'

const names = (description: string) => Type.Array(Type.String(), { description })

export const LinksReportSchema = Type.Object(
  {
    asked: names('The most promising first.'),
    skipped: names('Their bloom filters exclude a match.'),
    late: names('Asked, but without an answer before the deadline.'),
    failed: Type.Array(Type.Object({ name: Type.String(), reason: Type.String() }), {
      description: 'Asked, but some or all of their results are missing.',
    }),
  },
  { description: 'Present with federated=true if the caller may use any link.' },
)

export type LinksReport = Static<typeof LinksReportSchema>

export const ForeignSchema = Type.Object({
  registry: Type.Optional(
    Type.Object(
      {
        name: Type.String(),
        url: Type.String(),
        unverified: names('Fields that this node cannot verify, because no signature covers them.'),
        omitted: Type.Optional(names('Long fields of the record that the registry did not send.')),
      },
      { description: 'The linked registry that holds the entity. Absent for an entity of this registry.' },
    ),
  ),
  operations: Type.Optional(
    Type.Array(
      Type.Object({
        kind: Type.String(),
        form: Type.String({ description: 'native or zynd.' }),
        by: Type.String({ description: 'entity or developer.' }),
        payload: Type.String(),
        signature: Type.String(),
      }),
      { description: 'The signed operations of an entity of a linked registry. This node has verified them.' },
    ),
  ),
})

export const HitSchema = Type.Intersect([
  EntityRef,
  Type.Object({
    score: Type.Number(),
    score_breakdown: Type.Record(Type.String(), Type.Number()),
    matched: Type.Optional(
      Type.Array(Type.String(), { description: 'Words of the entity, as written, that match the query.' }),
    ),
    matched_tools: Type.Optional(
      Type.Array(Type.Object({ name: Type.String(), description: Type.Optional(Type.String()) }), {
        description: 'Up to 3 tools or skills that fit the query, best first. Descriptions are cut to 200 characters.',
      }),
    ),
    card: Type.Optional(Type.Record(Type.String(), Type.Unknown())),
    card_signature: Type.Optional(
      Type.Union([Type.Literal('verified'), Type.Literal('unverified'), Type.Literal('unsigned')]),
    ),
    card_age_seconds: Type.Optional(Type.Integer()),
  }),
])

export const SearchAnswerSchema = Type.Object({
  results: Type.Array(HitSchema),
  total_found: Type.Integer(),
  inactive_found: Type.Optional(
    Type.Integer({ description: 'Inactive entities that match. Present if no active entity does.' }),
  ),
  weak: Type.Optional(
    Type.Boolean({ description: 'Present and true if nothing fits the query well. Results are only the nearest.' }),
  ),
  ignored_fields: Type.Optional(
    Type.Array(Type.String(), { description: 'Fields of the request that search does not know.' }),
  ),
  offset: Type.Integer(),
  has_more: Type.Boolean(),
  next_cursor: Type.Optional(Type.String()),
  search_stats: Type.Object({
    local_results: Type.Integer(),
    gossip_results: Type.Integer(),
    federated_results: Type.Integer(),
    peers_queried: Type.Integer(),
    latency_ms: Type.Number(),
  }),
  node_id: Type.String(),
  as_of: Time,
  complete: Type.Boolean({
    description: 'False if a linked registry was late or failed, or if the node has not yet indexed all tools.',
  }),
})

/** Instances that the result of a service lists. */
export const HIT_INSTANCES_MAX = 20

const GroupSchema = Type.Object({
  service: Type.Optional(
    Type.Object(
      { ...ServiceSchema.properties, ...routesSchema(HIT_INSTANCES_MAX) },
      {
        description: 'With group=service: the service for which this instance stands. Its counts cover all instances.',
      },
    ),
  ),
})

const CopiesSchema = Type.Object({
  also_in: Type.Optional(Type.Array(Type.String(), { description: 'Other linked registries that returned it.' })),
})

export const GroupedHitSchema = Type.Intersect([...HitSchema.allOf, GroupSchema, ForeignSchema, CopiesSchema])

export const GroupedAnswerSchema = Type.Object({
  ...SearchAnswerSchema.properties,
  results: Type.Array(GroupedHitSchema),
  links: Type.Optional(LinksReportSchema),
})
export type SearchAnswerJson = Static<typeof GroupedAnswerSchema>
