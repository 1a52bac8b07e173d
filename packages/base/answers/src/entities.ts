/** Entities and errors. Fields of Zynd's API keep their names (zynd-wire.md §4). */
import {
  type Callable,
  ERRORS,
  type ErrorCode,
  FIELDS,
  INACTIVE_REASONS,
  INSTANCE_STATES,
  OPTIONAL_FIELDS,
  type OptionalField,
  STATUSES,
} from '@rollcall/protocol'
import type { TOptional, TUnsafe } from '@sinclair/typebox'
import { type Static, type TSchema, Type } from '@sinclair/typebox'
import { Nullable, OneOf, RelayUrl, Time } from './parts.ts'

export const StatusSchema = Type.Union(STATUSES.map((status) => Type.Literal(status)))

export const Ran = Type.Union([Type.Literal('no'), Type.Literal('maybe')], {
  description:
    'Only in the error of a call. After no, the call has not run and is safe to repeat. After maybe, it may have run, in whole or in part.',
})

export const ErrorSchema = Type.Object(
  {
    error: OneOf(Object.keys(ERRORS) as ErrorCode[]),
    message: Type.String({ description: 'Human-readable description.' }),
    request_id: Type.String({
      description: 'Same as the X-Request-Id header; identifies the request in the node log.',
    }),
    details: Type.Optional(Type.Record(Type.String(), Type.Unknown())),
    ran: Type.Optional(Ran),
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
) as { [Field in OptionalField]: TOptional<TUnsafe<Field extends keyof Typed ? Typed[Field] : unknown>> }

/** The optional fields that are no free JSON. */
type Typed = Record<
  'service_endpoint' | 'openapi_url' | 'entity_name' | 'version' | 'instructions' | 'transport' | 'observed_by',
  string
> & {
  labels: Record<string, string>
  callable: Pick<
    Callable,
    'allow' | 'tools' | 'resources' | 'roots' | 'address' | 'agent' | 'same_as' | 'login' | 'login_hint' | 'obstacle'
  >
}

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
        enum: INACTIVE_REASONS,
        description:
          'The reason that the goodbye stated, goodbye if it stated none, silence without a goodbye, or revoked if an admin took it out of routing.',
      }),
    ),
    state: OneOf(INSTANCE_STATES, { description: 'Health by the word of this entity alone.' }),
    cause: Type.Optional(Type.String({ description: 'Why it is not healthy.' })),
    last_heartbeat: Nullable(Time),
    as_of: Type.String({ format: 'date-time', description: 'Time at which last_heartbeat was known to be current.' }),
    home_node: Nullable(Type.String({ description: 'Id of the node that published the latest heartbeat.' })),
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
