/** Response schemas for developers, handles and names (zynd-wire.md §4.3). */

import { EntityRef, RelayUrl, routesSchema } from '@rollcall/answers'
import { type Static, Type } from '@sinclair/typebox'

const Time = Type.String({ format: 'date-time' })

export const DeveloperSchema = Type.Object(
  {
    developer_id: Type.String({ description: 'zns:dev: and 32 hexadecimal digits, derived from the public key.' }),
    name: Type.String(),
    public_key: Type.String(),
    profile_url: Type.String(),
    github: Type.String(),
    home_registry: Type.String({
      description: 'Id of the node that serves this response.',
    }),
    origin: Type.Union([Type.Literal('own'), Type.Literal('derived')], {
      description: 'own: registered by the developer. derived: known only from the developer proofs of entities.',
    }),
    dev_handle: Type.Optional(Type.String({ description: 'Handle of the developer.' })),
    dev_handle_verified: Type.Boolean({ description: 'True if external evidence confirms the handle.' }),
    verification_method: Type.String(),
    handle_error: Type.Optional(
      Type.String({
        description: 'Reason why the developer does not hold the claimed handle: an error code, a colon and a message.',
      }),
    ),
    entity_count: Type.Integer(),
    registered_at: Time,
    created_at: Time,
    updated_at: Time,
  },
  { $id: 'Developer', title: 'Developer' },
)
export type DeveloperJson = Static<typeof DeveloperSchema>
export const DeveloperRef = Type.Unsafe<DeveloperJson>(Type.Ref('Developer'))

export const DeveloperAnswerSchema = Type.Intersect([
  DeveloperRef,
  Type.Object({ handle: Type.Optional(Type.String()), message: Type.String() }),
])

export const DeveloperGoneSchema = Type.Object({
  developer_id: Type.String(),
  message: Type.String(),
  deregistered_at: Time,
})

export const DeveloperEntitiesSchema = Type.Object({
  developer_id: Type.String(),
  entities: Type.Array(EntityRef),
  agents: Type.Array(EntityRef, { description: 'Alias of entities.' }),
  count: Type.Integer({ description: 'Number of entities in this response.' }),
  total: Type.Integer(),
  offset: Type.Integer(),
  has_more: Type.Boolean(),
})

export const HandleSchema = Type.Object({
  handle: Type.String(),
  developer_id: Type.String(),
  developer_name: Type.String(),
  verified: Type.Boolean(),
  verification_method: Type.String(),
})

export const HandleAnswerSchema = Type.Object({
  handle: Type.String(),
  developer_id: Type.String(),
  message: Type.String(),
})

export const HandleAvailableSchema = Type.Object({
  handle: Type.String(),
  available: Type.Boolean(),
  reason: Type.Optional(Type.String()),
})

export const BindingSchema = Type.Object(
  {
    fqan: Type.String(),
    entity_name: Type.String(),
    developer_handle: Type.String(),
    registry_host: Type.String(),
    entity_id: Type.String({ description: 'For a service: one of its instances, or empty if it has none.' }),
    service_id: Type.Optional(Type.String({ description: 'Present if a service holds the name.' })),
    developer_id: Type.String(),
    current_version: Type.String(),
    capability_tags: Type.Array(Type.String()),
    registered_at: Time,
    updated_at: Time,
    signature: Type.String({ description: 'Signature of the operation that bound the name. Empty for a service.' }),
  },
  { $id: 'NameBinding', title: 'NameBinding' },
)
export type BindingJson = Static<typeof BindingSchema>
export const BindingRef = Type.Unsafe<BindingJson>(Type.Ref('NameBinding'))

export const BindingAnswerSchema = Type.Intersect([BindingRef, Type.Object({ message: Type.String() })])

export const VersionSchema = Type.Object({
  fqan: Type.String(),
  entity_id: Type.String(),
  version: Type.String(),
  capability_tags: Type.Array(Type.String()),
  registered_at: Type.Union([Time, Type.Null()], {
    description: 'Time set by the developer; null if the signed form has none.',
  }),
  signature: Type.String(),
  current: Type.Boolean(),
})
export type VersionJson = Static<typeof VersionSchema>

export const NameAvailableSchema = Type.Object({
  developer: Type.String(),
  entity_name: Type.String(),
  available: Type.Boolean(),
  reason: Type.Optional(Type.String()),
  existing_entity_id: Type.Optional(Type.String()),
  existing_service_id: Type.Optional(Type.String()),
})

export const NameReleasedSchema = Type.Object({
  fqan: Type.String(),
  entity_id: Type.String(),
  message: Type.String(),
})

/** Instances that the answer for a name lists. */
export const RESOLVED_INSTANCES_MAX = 100

export const ResolvedSchema = Type.Object({
  fqan: Type.String({
    description: 'Empty if there is none, as are developer_id, developer_handle and registry_host.',
  }),
  entity_id: Type.String(),
  developer_id: Type.String(),
  developer_handle: Type.String(),
  registry_host: Type.String(),
  version: Type.String(),
  entity_url: Type.String(),
  relay_url: RelayUrl,
  public_key: Type.String(),
  protocols: Type.Array(Type.String()),
  trust_score: Type.Number({ description: 'Always 0. This registry does not compute trust scores.' }),
  verification_tier: Type.String(),
  status: Type.String(),
  suspect: Type.Boolean(),
  state: Type.String(),
  service_id: Type.Optional(Type.String({ description: 'Present if a service holds the name.' })),
  ...routesSchema(RESOLVED_INSTANCES_MAX),
})
