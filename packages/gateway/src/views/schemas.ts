/**
 * Response schemas. Both the TypeScript types and the OpenAPI document derive from them. Fields of Zynd's API keep
 * their names (zynd-wire.md §4).
 */

import {
  BEAT_OUTCOMES,
  ERRORS,
  type ErrorCode,
  FIELDS,
  GOODBYE_REASONS,
  INSTANCE_STATES,
  OPTIONAL_FIELDS,
  type OptionalField,
  STATUSES,
} from '@rollcall/protocol'
import { type Static, type TSchema, Type } from '@sinclair/typebox'
import { deprecated, stampSchema } from './deprecated.ts'
import { RelayUrl } from './relay-view.ts'

const Time = Type.String({ format: 'date-time' })
const Nullable = <T extends TSchema>(schema: T, options: { readonly description?: string } = {}) =>
  Type.Union([schema, Type.Null()], options)
export const StatusSchema = Type.Union(STATUSES.map((status) => Type.Literal(status)))

export const ErrorSchema = Type.Object(
  {
    error: Type.Unsafe<ErrorCode>(Type.String({ enum: Object.keys(ERRORS) })),
    message: Type.String({ description: 'Human-readable description.' }),
    request_id: Type.String({
      description: 'Same as the X-Request-Id header; identifies the request in the node log.',
    }),
    details: Type.Optional(Type.Record(Type.String(), Type.Unknown())),
  },
  { $id: 'Error', title: 'Error' },
)

export const DeveloperProofSchema = Type.Object({
  developer_public_key: Type.String(),
  entity_index: Type.Integer(),
  developer_signature: Type.String(),
})

const FreeJson = Type.Optional(
  Type.Unknown({
    description:
      'As registered. Lists and search results omit tools, server_json, and values longer than 2048 characters.',
  }),
)

const PLAIN_SHAPES: Readonly<Record<string, TSchema>> = {
  array: Type.Array(Type.String()),
  object: Type.Record(Type.String(), Type.String()),
}

/** Responses state no limits, because other nodes may admit longer values. */
const optionalFields = Object.fromEntries(
  OPTIONAL_FIELDS.map((field) => {
    const { form, schema } = FIELDS[field].type
    const shape = PLAIN_SHAPES[String(schema.type)] ?? Type.String()
    return [field, form === 'json' ? FreeJson : Type.Optional(shape)]
  }),
) as Record<OptionalField, typeof FreeJson>

export const EntitySchema = Type.Object(
  {
    entity_id: Type.String({
      description: 'zns: (agent) or zns:svc: (service) and 32 hexadecimal digits, derived from the public key.',
    }),
    name: Type.String(),
    owner: Type.String({ description: 'Id of the developer, or of the entity if it has no developer.' }),
    entity_type: Type.Union([Type.Literal('agent'), Type.Literal('service')]),
    entity_url: Type.String(),
    relay_url: RelayUrl,
    category: Type.String(),
    tags: Type.Array(Type.String()),
    summary: Type.String(),
    public_key: Type.String(),
    home_registry: Type.String({ description: 'Id of the home node of the entity, in the format of Zynd.' }),
    schema_version: Type.String(),
    registered_at: Time,
    created_at: Time,
    updated_at: Time,
    ttl: Type.Integer({ description: 'Seconds for which the status is valid.' }),
    signature: Type.String({ description: 'Signature of the registration.' }),
    developer_id: Type.Optional(Type.String()),
    entity_index: Type.Optional(Type.Integer()),
    developer_proof: Type.Optional(DeveloperProofSchema),
    ...optionalFields,
    developer_handle: Type.Optional(Type.String({ description: 'Handle of the developer.' })),
    fqan: Type.Optional(
      Type.String({
        description: 'Fully qualified name: registry-host/handle/entity-name. Absent if the entity does not hold it.',
      }),
    ),
    url_warning: Type.Optional(
      Type.String({ description: 'Present if callers on other machines cannot reach the registered address.' }),
    ),
    name_error: Type.Optional(
      Type.String({
        description: 'Reason why the entity does not hold the requested name: an error code, a colon and a message.',
      }),
    ),
    service_id: Type.Optional(Type.String({ description: 'Service of which the entity is an instance.' })),
    tools_count: Type.Optional(Type.Integer()),
    tools_hash: Type.Optional(
      Type.String({ description: 'Changes with any tool and with the instructions, but not with their order.' }),
    ),
    status: StatusSchema,
    suspect: Type.Boolean({ description: 'True if the entity is active, but its connection is lost.' }),
    inactive_reason: Type.Optional(
      Type.String({
        enum: [...GOODBYE_REASONS, 'goodbye', 'silence'],
        description: 'The reason that the goodbye stated, goodbye if it stated none, or silence without a goodbye.',
      }),
    ),
    state: Type.String({ enum: [...INSTANCE_STATES], description: 'Health by the word of this entity alone.' }),
    cause: Type.Optional(Type.String({ description: 'Why it is not healthy.' })),
    last_heartbeat: Nullable(Time),
    as_of: Type.String({ format: 'date-time', description: 'Time at which last_heartbeat was known to be current.' }),
    home_node: Nullable(Type.String({ description: 'Id of the node that published the latest heartbeat.' })),
    attendant: deprecated(Nullable(Type.String()), 'home_node'),
    incarnation: stampSchema('registered_at'),
    stamp: stampSchema('updated_at'),
    duplicate_instance: Type.Boolean({ description: 'True if two processes recently used this key.' }),
    health: Nullable(Type.Record(Type.String(), Type.Unknown())),
    last_rejection: Type.Optional(
      Type.Object(
        {
          error: Type.Union([Type.Literal('clock_skew'), Type.Literal('signature_invalid')]),
          message: Type.String(),
          at: Time,
          signed: Type.Boolean({
            description: 'True if the key of the entity signed the heartbeat. If false, anyone may have sent it.',
          }),
        },
        {
          description:
            'Last heartbeat that the responding node rejected. Present while the entity is inactive and has sent no ' +
            'valid heartbeat since.',
        },
      ),
    ),
  },
  { $id: 'Entity', title: 'Entity' },
)
export type EntityJson = Static<typeof EntitySchema>

export const EntityRef = Type.Unsafe<EntityJson>(Type.Ref('Entity'))
export const ErrorRef = Type.Unsafe<Static<typeof ErrorSchema>>(Type.Ref('Error'))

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
  unanswered: Type.Optional(deprecated(Type.Array(Type.String()), 'complete')),
})

export const EventSchema = Type.Object(
  {
    cursor: Type.String(),
    type: Type.String(),
    at: Time,
    entity_id: Type.Optional(Type.String()),
    name: Type.Optional(Type.String()),
    category: Type.Optional(Type.String()),
    developer_id: Type.Optional(Type.String()),
    service_id: Type.Optional(Type.String({ description: 'The service, or the service of the instance.' })),
    handle: Type.Optional(Type.String()),
    fqan: Type.Optional(Type.String()),
    holder: Type.Optional(Type.String({ description: 'Current holder of the lost handle or name.' })),
    from: Type.Optional(Type.String()),
    to: Type.Optional(Type.String()),
    reason: Type.Optional(Type.String()),
    goodbye_reason: Type.Optional(Type.String({ enum: GOODBYE_REASONS })),
    tools_hash: Type.Optional(Type.String({ description: 'After tools_changed.' })),
    previous_tools_hash: Type.Optional(Type.String()),
    home_node: Type.Optional(Type.String()),
    attendant: Type.Optional(deprecated(Type.String(), 'home_node')),
  },
  { $id: 'Event', title: 'Event' },
)
export type EventJson = Static<typeof EventSchema>

export const ClusterNodeSchema = Type.Object({
  node_id: Type.String(),
  name: Type.String(),
  url: Type.String(),
  mode: Type.String(),
  version: Type.String(),
  self: Type.Boolean(),
  state: Type.Union([Type.Literal('alive'), Type.Literal('suspect'), Type.Literal('dead')]),
  ready: Type.Boolean(),
  connected: Type.Boolean(),
  last_seen: Time,
  clock_offset_ms: Type.Number(),
  round_trip_ms: Nullable(Type.Number()),
  attached_entities: Nullable(Type.Integer(), {
    description: 'Active entities whose latest heartbeats arrived at this node; null while they are counted.',
  }),
  digest: Type.String(),
  full: Type.Boolean({ description: 'True if the node rejects new registrations.' }),
  entities: Type.Object({
    active: Type.Integer(),
    inactive: Type.Integer(),
    tombstones: Type.Integer(),
    dormant: Type.Integer({ description: 'Purged tombstones, which exist only on disk.' }),
    graves: deprecated(Type.Integer(), 'dormant'),
  }),
  audit: Nullable(
    Type.Object({
      number: Type.Integer(),
      hash: Type.String({ description: 'Hexadecimal.' }),
      signature: Type.Optional(
        Type.String({ description: 'Signature of the listed node; absent for the responding node.' }),
      ),
    }),
    { description: 'Latest head of the audit chain that the listed node signed for the responding node.' },
  ),
})
export type ClusterNodeJson = Static<typeof ClusterNodeSchema>

export const ComparisonSchema = Type.Object({
  compared_at: Time,
  node_ids: Type.Array(Type.String(), { description: 'Compared nodes. The others did not answer.' }),
  complete: Type.Boolean({ description: 'False if more records may differ than are listed.' }),
  differences: Type.Array(
    Type.Object({
      entity_id: Type.String({ description: 'Id of an entity or a developer.' }),
      name: Type.String(),
      replicas: Type.Array(
        Type.Object({
          node_id: Type.String(),
          status: Type.Union(
            (['active', 'inactive', 'registered', 'deregistered', 'missing'] as const).map((one) => Type.Literal(one)),
            { description: 'Developers are registered; they have no heartbeats.' },
          ),
          changed_at: Nullable(Time, { description: 'Time of the latest update; null if missing.' }),
        }),
      ),
    }),
  ),
})
export type ComparisonJson = Static<typeof ComparisonSchema>

/** All outcomes of a heartbeat, for the descriptions of the sockets. */
export const OUTCOMES_TEXT: string = BEAT_OUTCOMES.join(', ')
