import {
  isJsonObject,
  isWellFormedJson,
  type Json,
  type JsonObject,
  parseJsonObject,
  textsIn,
} from '../encoding/canonical-json.ts'
import { oncePerObject } from '../encoding/recent-json.ts'
import { type Failure, fail, ok, type Result } from '../errors/result.ts'
import { type DeveloperId, developerIdOf, type EntityType } from '../signing/ids.ts'
import { parseKey, parseSignature } from '../signing/keys.ts'
import { type Content, type ContentSlot, contentRefIn } from './content.ts'
import {
  FIELDS,
  fieldProblem,
  MERGED_FIELDS,
  OPTIONAL_FIELDS,
  PROFILE_FIELDS,
  type ProfileField,
  type ProfileMembers,
  typeProblem,
} from './profile-fields.ts'
import { parseServiceProof, type ServiceProof } from './service-proof.ts'

/** Description of an entity: the fields of its registration, overlaid with those of its updates. */
export interface Profile extends ProfileMembers {
  readonly type: EntityType
  readonly developerProof?: DeveloperProof
  /** Makes the entity an instance of a service (O2). */
  readonly serviceProof?: ServiceProof
}

/** The developer that may sign for an entity. */
export interface Owner {
  readonly publicKey: Uint8Array
}

export const ownerOf = (profile: Profile): Owner | undefined => profile.serviceProof ?? profile.developerProof

/** Proof by a developer that it owns the key of an entity (zynd-wire S12). */
export interface DeveloperProof {
  readonly publicKey: Uint8Array
  /** Index of the entity key derived from the developer's seed, a u32. */
  readonly entityIndex: number
  readonly signature: Uint8Array
}

export const developerIdOfProof = (proof: DeveloperProof): DeveloperId => developerIdOf(proof.publicKey)

/**
 * Fields that define the identity of an entity. Updates must not contain them. `entity_id` is allowed, because it names
 * the entity to update.
 */
const IDENTITY_FIELDS = ['public_key', 'entity_type', 'developer_id', 'developer_proof'] as const

/** Members of an update that every version knows. Zynd's clients put a signature into the body. */
export const UPDATE_MEMBERS: ReadonlySet<string> = new Set([
  ...MERGED_FIELDS,
  ...IDENTITY_FIELDS,
  'entity_id',
  'signature',
])

/**
 * Validates the body of a registration that a client sent. Unknown fields are ignored, so that newer clients can register.
 */
export const parseProfile: (body: JsonObject) => Result<Profile> = oncePerObject((body) => {
  const profile = readProfile(body)
  if (!profile.ok) return profile
  const missing = profile.value.name === '' ? fail('validation_failed', 'name is missing') : undefined
  const proof = (body.service_proof ?? null) === null ? undefined : parseServiceProof(body.service_proof)
  if (proof?.ok === false) return proof
  return profileProblem(body) ?? instanceProblem(profile.value, body) ?? missing ?? profile
})

/** Rejects the members by which an instance would act outside its service (O2). */
export const instanceProblem = ({ serviceProof }: Profile, body: JsonObject): Failure | undefined => {
  if (serviceProof === undefined) return undefined
  const isSet = (field: string): boolean => (body[field] ?? '') !== ''
  const field =
    body.name !== undefined && body.name !== serviceProof.name ? 'name' : ['entity_name', 'developer_proof'].find(isSet)
  return field === undefined
    ? undefined
    : fail(
        'validation_failed',
        `an instance cannot set ${field}: it has the name and owner of the service ${serviceProof.name}`,
        { field },
      )
}

/** Returns the reason for rejecting the fields that a client sets in a registration or an update, or undefined. */
export const profileProblem = (body: JsonObject): Failure | undefined => {
  for (const field of PROFILE_FIELDS) {
    const value = body[field]
    // `admitContents` validates what a reference names.
    const isAbsent = value === undefined || (FIELDS[field].isLong === true && contentRefIn(value) !== undefined)
    const problem = isAbsent ? undefined : fieldProblem(field, value)
    if (problem !== undefined) return problem
  }
  return undefined
}

/** Returns the reason for rejecting a native operation in which a field has a value of another type. @param sent its contents. */
export const wrongTypeIn = (body: JsonObject, sent: readonly Content[] = []): Failure | undefined => {
  for (const field of PROFILE_FIELDS) {
    const given = body[field]
    if (given === undefined || FIELDS[field].usable === undefined) continue
    const named = FIELDS[field].isLong === true ? contentRefIn(given) : undefined
    const value = named === undefined ? given : sent.find(({ hash }) => hash === named.hash)?.parse()
    const problem = typeProblem(field, value ?? null)
    if (problem !== undefined) return problem
  }
  return undefined
}

/** Returns warnings about the fields of a registration or an update that was accepted. `slots` are those of its record. */
export const profileWarnings = (body: JsonObject, slots: readonly ContentSlot[] = []): string[] =>
  PROFILE_FIELDS.filter((field) => (body[field] ?? '') !== '').flatMap((field) => {
    const value = body[field] ?? ''
    const { type, usable } = FIELDS[field]
    if (usable === undefined) return type.warning?.(value, field) ?? []
    const isNamed = FIELDS[field].isLong === true && contentRefIn(value) !== undefined
    const whole = isNamed ? slots.find((slot) => slot.field === field)?.content?.parse() : value
    const problem = type.problem(whole ?? null, field)?.message
    if (problem === undefined) return type.warning?.(value, field) ?? []
    const excess = type.problem(usable(whole ?? null), field)?.message
    return [
      ...(problem === excess ? [] : [`${problem}; such values count as absent`]),
      ...(excess === undefined ? [] : [`${excess}; the value is kept anyway`]),
    ]
  })

/** Reads a registration that some node admitted, possibly with other limits (V2). Only the identity must be valid. */
export const readProfile: (body: JsonObject) => Result<Profile> = oncePerObject((body) => {
  const type = body.entity_type ?? ''
  if (type !== '' && type !== 'agent' && type !== 'service') {
    return fail('validation_failed', `entity_type is ${JSON.stringify(type)}, expected "agent" or "service"`)
  }
  const proof = parseDeveloperProof(body.developer_proof)
  if (!proof.ok) return proof
  if (proof.value !== undefined && body.developer_id !== undefined && body.developer_id !== '') {
    const expected = developerIdOfProof(proof.value)
    if (body.developer_id !== expected) {
      return fail('id_mismatch', `developer_id is not derived from the developer's key, expected ${expected}`)
    }
  }
  // Earlier releases stored any value under this name.
  const service = body.service_proof === undefined ? undefined : parseServiceProof(body.service_proof)
  const developer = proof.value === undefined ? {} : { developerProof: proof.value }
  const base: Profile = {
    name: '',
    url: '',
    category: '',
    tags: [],
    summary: '',
    type: type === 'service' ? 'service' : 'agent',
    ...(service?.ok === true ? { serviceProof: service.value } : developer),
  }
  return readUpdate(base, body)
})

/** Applies the fields of an admitted update to `profile`. Null removes an optional field. */
export const readUpdate = (profile: Profile, body: JsonObject): Result<Profile> => {
  if (!isWellFormedJson(body)) return fail('malformed', 'a string contains a lone surrogate')
  const next: Draft = { ...profile }
  for (const field of PROFILE_FIELDS) {
    const value = body[field]
    if (value !== undefined) next[FIELDS[field].key] = FIELDS[field].type.read(value)
  }
  if (profile.serviceProof !== undefined) next.name = profile.serviceProof.name
  return ok(assembleProfile(next))
}

/** Replaces the references in a profile by what they name. A missing content shows as empty. */
export const withContents = (profile: Profile, slots: readonly ContentSlot[]): Profile => {
  const next: Draft = { ...profile }
  for (const { field, content } of slots)
    next[FIELDS[field].key] = content === undefined ? FIELDS[field].type.read(null) : content.readAs(field)
  return assembleProfile(next)
}

/** A profile under construction. Values have the type returned by the field's reader. */
type Draft = { -readonly [Key in keyof Profile]?: unknown }

const OPTIONAL: readonly (keyof Profile)[] = [
  ...OPTIONAL_FIELDS.map((field) => FIELDS[field].key),
  'developerProof',
  'serviceProof',
]

/** Assigns members in a fixed order, so that V8 uses few hidden classes and stores profiles compactly. */
const assembleProfile = (draft: Draft): Profile => {
  const { name, url, category, tags, summary, type } = draft
  const profile: Draft = { name, url, category, tags, summary, type }
  for (const key of OPTIONAL) if (draft[key] !== undefined) profile[key] = draft[key]
  return profile as Profile
}

/** Returns the fields set in `body` that every version knows. */
export const fieldsSet = (body: JsonObject): ProfileField[] =>
  MERGED_FIELDS.filter((field) => body[field] !== undefined)

/** Returns the first field of an update that updates must not contain, or undefined. */
export const identityFieldIn = (body: JsonObject): string | undefined =>
  IDENTITY_FIELDS.find((field) => body[field] !== undefined)

const parseDeveloperProof = (value: Json | undefined): Result<DeveloperProof | undefined> => {
  if (value === undefined || value === null) return ok(undefined)
  if (!isJsonObject(value)) return fail('validation_failed', 'developer_proof is not an object')
  const publicKey = typeof value.developer_public_key === 'string' ? parseKey(value.developer_public_key) : undefined
  // `index` and `signature` are older names that Zynd's Python verifier still accepts.
  const signatureText = value.developer_signature ?? value.signature
  const signature = typeof signatureText === 'string' ? parseSignature(signatureText) : undefined
  const entityIndex = value.entity_index ?? value.index
  if (publicKey === undefined)
    return fail(
      'validation_failed',
      'developer_proof.developer_public_key is not "ed25519:" followed by 32 bytes in base64',
    )
  if (signature === undefined)
    return fail(
      'validation_failed',
      'developer_proof.developer_signature is not "ed25519:" followed by 64 bytes in base64',
    )
  if (
    typeof entityIndex !== 'number' ||
    !Number.isInteger(entityIndex) ||
    entityIndex < 0 ||
    entityIndex > 0xffffffff
  ) {
    return fail('validation_failed', 'developer_proof.entity_index is not an unsigned 32-bit integer')
  }
  return ok({ publicKey, entityIndex, signature })
}

/**
 * Returns the bytes a developer signs to claim an entity key: the key, then the index as big-endian u32 (zynd-wire
 * S12).
 */
export const developerProofBytes = (entityPublicKey: Uint8Array, entityIndex: number): Uint8Array => {
  const bytes = new Uint8Array(entityPublicKey.length + 4)
  bytes.set(entityPublicKey)
  new DataView(bytes.buffer).setUint32(entityPublicKey.length, entityIndex)
  return bytes
}

/** Returns the protocols that a capability summary (JSON text) names. */
export const protocolsOf = (summary: string | undefined): readonly string[] => {
  if (summary === undefined || !summary.includes('"protocols"')) return NO_PROTOCOLS
  return textsIn(parseJsonObject(summary)?.protocols)
}

const NO_PROTOCOLS: readonly string[] = []
