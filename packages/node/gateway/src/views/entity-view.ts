/**
 * Converts entities to JSON: the fields of Zynd's record (zynd-wire.md §4.1), then the fields specific to this registry
 * (api.md).
 */

import type { EntityJson } from '@rollcall/answers'
import { type BeatRejection, type EntityView, healthIn } from '@rollcall/core'
import { isoTime, reasonText, safeUrl } from '@rollcall/http'
import {
  type DeveloperProof,
  type EntityRecord,
  FIELDS,
  formatKey,
  formatSignature,
  type NodeId,
  nodePublicKey,
  OPTIONAL_FIELDS,
  type OptionalField,
  type Profile,
  registrationSignature,
  registryIdOf,
  toolsHashOf,
  toolsIn,
  unspecifiedHostWarning,
} from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'

/** Options of the conversion. `nodeId` is this node, which is the home of entities that never sent a heartbeat. */
export interface EntityJsonOptions {
  readonly ttlSeconds: number
  readonly nodeId: NodeId
  /** Omits free-form JSON above this length. */
  readonly freeJsonCharsMax?: number
}

/** Maximum length of `entity_pricing` and `capability_summary` in responses with many entities. */
export const LISTED_JSON_CHARS_MAX = 2_048

/**
 * Converts an entity for lists and search results. Limits the free-form fields, so that registrants cannot inflate the
 * response.
 */
export const listedEntityJson = (
  view: EntityView,
  { ttlSeconds, nodeId }: Omit<EntityJsonOptions, 'freeJsonCharsMax'>,
): EntityJson => entityJson(view, { ttlSeconds, nodeId, freeJsonCharsMax: LISTED_JSON_CHARS_MAX })

/**
 * Converts an entity to JSON. Fields that were not registered are undefined and so absent from the text: Zynd's SDK compares
 * them strictly with its own values and sends an update at every start if they differ.
 *
 * One literal, because spreading parts into each other costs ten times as much.
 */
export const entityJson = (view: EntityView, options: EntityJsonOptions): EntityJson => {
  const { record } = view
  const { profile } = record
  const fields = fieldsOf(record)
  const health = healthIn(view)
  const charsMax = options.freeJsonCharsMax ?? Number.POSITIVE_INFINITY
  const json: EntityJson = omitUndefined({
    entity_id: record.id,
    name: profile.name,
    owner: record.developerId ?? record.id,
    entity_type: profile.type,
    entity_url: fields.url,
    url_warning: urlWarningOf(profile),
    relay_url: view.relayUrl && safeUrl(view.relayUrl),
    category: profile.category,
    tags: profile.tags as string[],
    summary: profile.summary,
    public_key: fields.publicKey,
    schema_version: '1.0',
    signature: fields.signature,
    developer_id: record.developerId,
    entity_index: profile.developerProof?.entityIndex,
    developer_proof: fields.developerProof,
    home_registry: registryId(view.homeNode ?? options.nodeId),
    developer_handle: view.developerHandle,
    fqan: view.fqan,
    name_error: view.nameProblem === undefined ? undefined : reasonText(view.nameProblem),
    registered_at: fields.registeredAt,
    created_at: fields.registeredAt,
    updated_at: fields.updatedAt,
    ttl: Math.ceil(options.ttlSeconds),
    service_id: record.service?.id,
    tools_count: profile.tools?.count,
    tools_hash: toolsHashOf(profile),
    status: view.status,
    suspect: view.suspect === true,
    inactive_reason: view.inactiveReason,
    state: health.is,
    cause: health.cause,
    last_heartbeat: view.lastBeatMs === undefined ? null : isoTime(view.lastBeatMs),
    as_of: isoTime(view.asOfMs),
    home_node: view.homeNode ?? null,
    duplicate_instance: view.duplicateInstance,
    health: view.health ?? null,
    last_rejection: view.lastRejection === undefined ? undefined : rejectionJson(view.lastRejection),
  })
  // `zynd register --type service` omits service_endpoint and expects entity_url in its place (zynd-wire.md §4.1).
  if (profile.type === 'service') json.service_endpoint = fields.url
  addOptionalFields(json, profile, charsMax)
  return json
}

const urlWarningOf = ({ url, serviceEndpoint = '' }: Profile): string | undefined =>
  unspecifiedHostWarning(url, 'entity_url') ?? unspecifiedHostWarning(serviceEndpoint, 'service_endpoint')

const addOptionalFields = (
  json: Partial<Record<OptionalField, unknown>>,
  profile: Profile,
  jsonCharsMax: number,
): void => {
  for (const field of OPTIONAL_FIELDS) {
    const { key, type, isDetail } = FIELDS[field]
    const value = profile[key]
    if (value === undefined || (isDetail && jsonCharsMax < Number.POSITIVE_INFINITY)) continue
    if (field === 'tools') json.tools = toolsIn(profile.tools)
    else if (typeof value !== 'string' || type.form === 'plain') json[field] = value
    else if (type.form === 'url') json[field] = safeUrl(value)
    else if (value.length <= jsonCharsMax) json[field] = JSON.parse(value)
  }
}

/**
 * Adds fields to the JSON of an entity. Copying its forty fields to a new object would turn that into a hash table, which takes
 * more time and memory: a search took a quarter longer.
 */
export const withFields = <T extends object>(json: EntityJson, fields: T): EntityJson & T => Object.assign(json, fields)

/** Fields that are computed from the record alone. */
interface RecordFields {
  readonly url: string
  readonly publicKey: string
  readonly signature: string
  readonly registeredAt: string
  readonly updatedAt: string
  readonly developerProof: EntityJson['developer_proof']
}

const fieldsOf = (record: EntityRecord): RecordFields => {
  const { publicKey, profile, registeredAtMs, updatedAtMs } = record
  const proof = profile.developerProof
  const registeredAt = isoTime(registeredAtMs)
  return {
    url: safeUrl(profile.url),
    publicKey: formatKey(publicKey),
    signature: formatSignature(registrationSignature(record)),
    registeredAt,
    updatedAt: updatedAtMs === registeredAtMs ? registeredAt : isoTime(updatedAtMs),
    developerProof: proof === undefined ? undefined : proofJson(proof),
  }
}

const rejectionJson = ({ error, message, atMs, isSigned }: BeatRejection) => ({
  error,
  message,
  at: isoTime(atMs),
  signed: isSigned,
})

const proofJson = (proof: DeveloperProof) => ({
  developer_public_key: formatKey(proof.publicKey),
  entity_index: proof.entityIndex,
  developer_signature: formatSignature(proof.signature),
})

type OmitUndefined<T> = { [K in keyof T as undefined extends T[K] ? never : K]: T[K] } & {
  [K in keyof T as undefined extends T[K] ? K : never]?: Exclude<T[K], undefined>
}
/** Tells the compiler that undefined members are absent, as they are in JSON text. */
const omitUndefined = <T extends object>(value: T): OmitUndefined<T> => value as OmitUndefined<T>

/** Ids of nodes in Zynd's format. A cluster has few nodes, and every entity names one. */
const registryIds = new LruMap<NodeId, string>(1_024)

/** Returns the id of a node in Zynd's format. */
export const registryId = (node: NodeId): string =>
  registryIds.getOrCompute(node, () => registryIdOf(nodePublicKey(node)))
