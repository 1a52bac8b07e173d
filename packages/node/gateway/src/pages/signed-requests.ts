/** Describes signed requests in the OpenAPI document: the schema of each payload, and an example with a valid signature. */

import { DeveloperProofSchema } from '@rollcall/answers'
import {
  CONTENTS_MEDIA_TYPE,
  DOMAINS,
  developerIdOf,
  entityIdOf,
  FIELDS,
  formatKey,
  formatSignedRequest,
  type JsonObject,
  LIMITS,
  LONG_FIELDS,
  nativeOperationBytes,
  nativePayload,
  type OperationKind,
} from '@rollcall/protocol'
import { type TObject, type TProperties, Type } from '@sinclair/typebox'
import { makeDeveloperKey } from '../developer-key.ts'

const text = (maxLength: number, description?: string) =>
  Type.String({ maxLength, ...(description === undefined ? {} : { description }) })
const Key = Type.String({
  pattern: '^ed25519:[A-Za-z0-9+/]{43}=$',
  description: 'ed25519: and the 32 bytes in base64.',
})
const EntityId = Type.String({ pattern: '^zns:(svc:)?[0-9a-f]{32}$' })
const DeveloperId = Type.String({ pattern: '^zns:dev:[0-9a-f]{32}$' })
const optional = Type.Optional

const entityFields: TProperties = Object.fromEntries(
  Object.entries(FIELDS).map(([field, { type, about }]) => [
    field,
    optional(Type.Unsafe({ ...type.schema, ...(about === undefined ? {} : { description: about }) })),
  ]),
)
const developerFields = {
  name: optional(text(LIMITS.nameCharsMax)),
  github: optional(text(LIMITS.githubCharsMax)),
  profile_url: optional(text(LIMITS.urlCharsMax)),
}

const serviceName = { developer_public_key: Key, name: Type.String() }
const serviceKeys = Type.Array(
  Type.Object({
    public_key: Key,
    until: optional(Type.Integer({ description: 'End of the overlap of an earlier key, in milliseconds.' })),
  }),
  { maxItems: LIMITS.serviceKeysMax, description: 'Keys that may create instances. Replaces the whole list.' },
)
const expireSeconds = optional(
  Type.Number({
    description: "Time after which inactive instances disappear, unless a team's watcher keeps them registered.",
  }),
)

/** Members of `body` in the payload. */
const BODIES: Readonly<Record<OperationKind, TProperties>> = {
  register: {
    public_key: Key,
    entity_id: optional(EntityId),
    entity_type: optional(Type.String({ enum: ['agent', 'service'], default: 'agent' })),
    ...entityFields,
    name: text(LIMITS.nameCharsMax),
    developer_id: optional(DeveloperId),
    developer_proof: optional(DeveloperProofSchema),
    service_proof: optional(Type.Object({ ...serviceName, public_key: Key, signature: Type.String() })),
  },
  update: { entity_id: EntityId, ...entityFields },
  deregister: { entity_id: EntityId },
  register_developer: { public_key: Key, ...developerFields, handle: optional(Type.String()) },
  update_developer: { developer_id: DeveloperId, ...developerFields },
  deregister_developer: { developer_id: DeveloperId },
  claim_handle: { developer_id: DeveloperId, handle: Type.String() },
  release_handle: { developer_id: DeveloperId, handle: Type.String() },
  bind_name: {
    entity_id: EntityId,
    entity_name: Type.String(),
    developer_handle: optional(Type.String()),
    version: optional(text(LIMITS.versionCharsMax)),
    capability_tags: optional(Type.Array(text(LIMITS.tagCharsMax), { maxItems: LIMITS.boundTagsMax })),
  },
  release_name: { entity_id: EntityId, entity_name: Type.String() },
  create_service: {
    ...serviceName,
    keys: serviceKeys,
    expire_seconds: expireSeconds,
    mcp_name: optional(Type.String()),
    removed_at: optional(Type.Integer()),
  },
  update_service: {
    ...serviceName,
    keys: optional(serviceKeys),
    expire_seconds: expireSeconds,
    mcp_name: optional(Type.String()),
    revoked_keys: optional(Type.Array(Type.String())),
    key_ends: optional(serviceKeys),
  },
  remove_service: serviceName,
}

/** Returns the members that the body of an operation may have. */
export const membersOf = (kind: OperationKind): readonly string[] => Object.keys(BODIES[kind])

const exampleKey = (byte: number) =>
  makeDeveloperKey({ next: () => 0, bytes: (length) => new Uint8Array(length).fill(byte) }).signer
const entity = exampleKey(1)
const developer = exampleKey(2)
const entity_id = entityIdOf('agent', entity.publicKey)
const developer_id = developerIdOf(developer.publicKey)
const service = { developer_public_key: formatKey(developer.publicKey), name: 'checkout' }
const keys = [{ public_key: formatKey(exampleKey(3).publicKey) }]

const EXAMPLES: Readonly<Record<OperationKind, JsonObject>> = {
  register: {
    name: 'weather',
    public_key: formatKey(entity.publicKey),
    entity_url: 'https://weather.example',
    tags: ['forecast'],
    summary: 'Forecasts by city',
  },
  update: { entity_id, summary: 'Forecasts by city and day' },
  deregister: { entity_id },
  register_developer: { public_key: formatKey(developer.publicKey), name: 'Alice', handle: 'alice' },
  update_developer: { developer_id, name: 'Alice Example' },
  deregister_developer: { developer_id },
  claim_handle: { developer_id, handle: 'alice' },
  release_handle: { developer_id, handle: 'alice' },
  bind_name: { entity_id, entity_name: 'weather', developer_handle: 'alice', version: '1.0.0' },
  release_name: { entity_id, entity_name: 'weather' },
  create_service: { ...service, keys },
  update_service: { ...service, keys },
  remove_service: service,
}

const contents = optional(
  Type.Array(Type.String(), {
    description: `JSON texts of long values of ${LONG_FIELDS.join(', ')}. The body then has {"content_sha256": hex, "bytes": n} in the place of the value. Send more than 64 KiB as ${CONTENTS_MEDIA_TYPE}.`,
  }),
)

const EXAMPLE_TIME_MS = 1_795_305_600_000

const exampleOf = (kind: OperationKind): JsonObject => {
  const payload = nativePayload({ body: EXAMPLES[kind], issuedAtMs: EXAMPLE_TIME_MS, nonce: '8c1f0a5e' })
  const by = ['register', 'update', 'deregister'].includes(kind) ? 'entity' : 'developer'
  const signature = (by === 'entity' ? entity : developer).sign(nativeOperationBytes(kind, payload))
  return JSON.parse(formatSignedRequest({ kind, form: 'native', by, text: payload, signature }))
}

/** Returns the schema of a request that is signed for this operation. */
export const signedRequestSchema = (kind: OperationKind): TObject => {
  const contentSchema = Type.Object({
    body: Type.Object(BODIES[kind]),
    issued_at: Type.Integer({ description: 'Current time in milliseconds. At most 60 s off.' }),
    nonce: Type.String({ maxLength: LIMITS.nonceCharsMax, description: 'Any new text.' }),
  })
  const signedBytes = `the domain ${DOMAINS[kind]} and the payload, each preceded by its length in bytes as a big-endian u32`
  return Type.Object(
    {
      payload: Type.String({
        contentMediaType: 'application/json',
        contentSchema,
        description: 'JSON text. It is sent as a string, so that both sides sign the same bytes.',
      }),
      signature: Type.String({
        pattern: '^ed25519:[A-Za-z0-9+/]{86}==$',
        description: `ed25519: and the Ed25519 signature in base64. It covers ${signedBytes}.`,
      }),
      ...(kind === 'register' || kind === 'update' ? { contents } : {}),
      by: optional(
        Type.String({
          enum: ['entity', 'developer'],
          description: 'Owner of the signing key. Needed only if the developer of an entity updates or deregisters it.',
        }),
      ),
    },
    {
      description:
        'The keys of the examples have the seeds 0101…01 (entity) and 0202…02 (developer). Nodes reject the examples as too old.',
      examples: [exampleOf(kind)],
    },
  )
}
