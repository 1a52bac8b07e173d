/**
 * Operations on entities: register, update, deregister. Signatures are already verified. This module checks
 * permissions, order and names. See developer-operations.ts and name-operations.ts for the other operations.
 */
import {
  type Content,
  developerIdOf,
  type EntityId,
  type EntityRecord,
  type Entry,
  equalBytes,
  type Failure,
  FIELDS,
  fail,
  fieldsSet,
  identityFieldIn,
  instanceProblem,
  isDeregistration,
  type JsonObject,
  makeRecord,
  makeTombstone,
  type Operation,
  type OperationContent,
  ok,
  operationContent,
  operationsOf,
  ownerOf,
  PROFILE_FIELDS,
  parseProfile,
  profileProblem,
  type Result,
  recordIn,
  recordWith,
  registrant,
  signedFields,
  UPDATE_MEMBERS,
  wrongTypeIn,
} from '@rollcall/protocol'
import { writeProblem } from '../admission/capacity.ts'
import { secretProblem } from '../admission/instances.ts'
import type { StepContext } from '../engine/step-context.ts'
import { newestOperationMs } from '../kinds/index.ts'
import { standing } from '../merge/order.ts'
import { nameHolder } from '../names/claims.ts'
import { completeEntry } from '../state/complete-contents.ts'

/** `timeMs`: time of the latest operation of the entry. */
export type OperationResult = Result<{ readonly id: EntityId; readonly timeMs: number }>

/**
 * An operation on a registered entity. `developerKey`: the key that verified the signature, if a developer signed.
 */
interface EntityOperation {
  readonly id: EntityId
  readonly operation: Operation
  readonly developerKey?: Uint8Array
  readonly contents?: readonly Content[]
}

/**
 * Registers an entity as inactive (L1, M1). Only a native registration may replace a live record: one in Zynd's form, or
 * one that gains an owner or a service by it (M7).
 */
export const register = (context: StepContext, operation: Operation, sent?: readonly Content[]): OperationResult => {
  const content = admit(context, operation)
  if (!content.ok) return content
  const who = registrant(content.value.body)
  if (!who.ok) return who
  const { id, publicKey } = who.value
  const held = context.state.entities.get(id)?.entry
  const live = recordIn(held)
  if (live !== undefined && !replaces(operation, live) && !givesOwner(operation, content.value.body, live)) {
    return fail('already_registered', `${id} is already registered; send an update instead`)
  }
  const accepted = withOperationTime(context, held ?? context.dormant.get(id), operation, content.value)
  if (!accepted.ok) return accepted
  const profile = parseProfile(content.value.body)
  if (!profile.ok) return profile
  const wrongType = operation.form === 'native' ? wrongTypeIn(content.value.body, sent) : undefined
  if (wrongType !== undefined) return wrongType
  const isInstance = profile.value.serviceProof !== undefined
  if (isInstance && operation.form !== 'native')
    return fail('form_mismatch', "service_proof needs the native form, because Zynd's signature does not cover it")
  const record = makeRecord({ id, publicKey, operations: [accepted.value] })
  if (!record.ok) return record
  return secretProblem(context, record.value) ?? write(context, record.value, { claimsName: !isInstance, sent })
}

/** Returns true if a registration may replace the live record (M7). */
export const replaces = (operation: Operation, live: Pick<EntityRecord, 'form'>): boolean =>
  operation.form === 'native' && live.form === 'zynd'

const givesOwner = ({ form }: Operation, body: JsonObject, live: EntityRecord): boolean => {
  const profile = form === 'native' && live.service === undefined ? parseProfile(body) : undefined
  const owner = profile?.ok ? ownerOf(profile.value) : undefined
  if (!profile?.ok || owner === undefined) return false
  if (live.developerId === undefined) return true
  return profile.value.serviceProof !== undefined && developerIdOf(owner.publicKey) === live.developerId
}

/** Updates the profile. Registration and heartbeat state remain. */
export const update = (context: StepContext, event: EntityOperation): OperationResult => {
  const owned = authorizeOperation(context, event)
  if (!owned.ok) return owned
  const { record, operation, content } = owned.value
  if (operation.form === 'native') {
    const { entity_id: _, ...fields } = content.body
    const fixed = fields.service_proof === undefined ? identityFieldIn(fields) : 'service_proof'
    if (fixed !== undefined) return fail('validation_failed', `${fixed} identifies the instance and cannot be updated`)
    const wrongType = wrongTypeIn(content.body, event.contents)
    if (wrongType !== undefined) return wrongType
  }
  if (fieldsSet(content.body).length === 0 && hasOnly(UPDATE_MEMBERS, content.body))
    return ok({ id: record.id, timeMs: record.updatedAtMs })
  const invalid = changeProblem(record, content.body) ?? instanceProblem(record.profile, content.body)
  if (invalid !== undefined) return invalid
  const next = recordWith(record, [operation])
  if (!next.ok) return next
  const displaced = displacedField(record, next.value, content.body)
  if (displaced !== undefined) {
    return fail('validation_failed', `the update has so many unknown fields that the record would lose ${displaced}`)
  }
  const claimsName = next.value.name !== record.name
  return write(context, next.value, { claimsName, sent: event.contents })
}

/**
 * Validates an update, except for the URLs that it repeats (V2). Nodes show a URL without its password, so a client takes it for
 * changed at each start.
 */
const changeProblem = (record: EntityRecord, body: JsonObject): Failure | undefined => {
  if (profileProblem(body) === undefined) return undefined
  const signed = signedFields(record)
  const checked = PROFILE_FIELDS.filter((field) => FIELDS[field].type.form !== 'url' || body[field] !== signed[field])
  return profileProblem(Object.fromEntries(checked.map((field) => [field, body[field]])))
}

/** Later fields share the limit of unknown members (V1). Returns one that an update would push out of the record. */
const displacedField = (before: EntityRecord, after: EntityRecord, body: JsonObject): string | undefined => {
  if (hasOnly(UPDATE_MEMBERS, body)) return undefined
  const [had, has] = [updatedMembers(before), updatedMembers(after)]
  return PROFILE_FIELDS.find((field) => had.includes(field) && !has.includes(field))
}

const updatedMembers = (record: EntityRecord): readonly string[] =>
  operationsOf(record).flatMap((operation) => {
    const content = operation.kind === 'update' ? operationContent(operation) : undefined
    return content?.ok ? Object.keys(content.value.body) : []
  })

/** An update that sets no field has no effect, unless it has unknown members, which the record must carry (V1). */
export const hasOnly = (known: ReadonlySet<string>, body: JsonObject): boolean =>
  Object.keys(body).every((member) => known.has(member))

/**
 * Replaces the record by a tombstone (T1). If a developer signed, the tombstone contains the registration that names
 * this developer.
 */
export const deregister = (context: StepContext, event: EntityOperation): OperationResult => {
  const owned = authorizeOperation(context, event)
  if (!owned.ok) return owned
  const { id, publicKey } = owned.value.record
  const { operation } = owned.value
  const registration = operation.by === 'developer' ? operationsOf(owned.value.record)[0] : undefined
  const tombstone = makeTombstone({ id, publicKey, operation, registration })
  if (!tombstone.ok) return tombstone
  context.join(tombstone.value, 'owner', { own: true })
  return ok({ id, timeMs: tombstone.value.deregisteredAtMs })
}

const write = (
  context: StepContext,
  record: EntityRecord,
  { claimsName, sent }: { readonly claimsName: boolean; readonly sent: readonly Content[] | undefined },
): OperationResult => {
  const { id, profile, form } = record
  // Checks only new names, so that an entity that lost its name in a split can still update other fields.
  const holder = claimsName ? nameHolder(context.state.claims, record) : undefined
  // Zynd's clients do not handle this error. They register even if the name is taken.
  if (form === 'native' && holder !== undefined && holder !== id) {
    return fail('conflict_duplicate_name', `the name ${JSON.stringify(profile.name)} is held by ${holder}`, { holder })
  }
  const [missing] = completeEntry(context.state, record, { sent })
  if (missing !== undefined) return fail('validation_failed', `the request lacks the content ${missing.hash}`)
  const problem = writeProblem(context.state, record)
  if (problem !== undefined) return problem
  context.join(record, 'owner', { own: true })
  return ok({ id, timeMs: record.updatedAtMs })
}

/**
 * Checks the preconditions of all operations: the node is ready, accepts the form, and the time is within the skew
 * (M5).
 */
export const admit = (context: StepContext, operation: Operation): Result<OperationContent> => {
  const { ready, settings } = context.state
  if (!ready)
    return fail('node_not_ready', 'this node has not yet synced with the cluster; the request was not applied')
  if (operation.form === 'zynd' && !settings.zyndSignatures) {
    return fail('forbidden', 'this node rejects signatures without time and nonce (security.zynd_signatures = false)')
  }
  if (context.isClockWrong()) {
    return fail(
      'node_not_ready',
      'the clock of this node differs from those of most members; the request was not applied',
    )
  }
  const content = operationContent(operation)
  if (!content.ok || content.value.issuedAtMs === undefined) return content
  const offMs = content.value.issuedAtMs - context.nodeMs
  if (Math.abs(offMs) <= settings.skewMs) return content
  return fail(
    'clock_skew',
    `issued_at differs by ${Math.round(offMs)} ms from this node's clock, at most ${settings.skewMs} ms are allowed`,
  )
}

/** Returns `operation` with its time, which must be later than all known operations of the entity (M4, M5). */
export const withOperationTime = (
  context: StepContext,
  held: Entry | undefined,
  operation: Operation,
  { issuedAtMs }: OperationContent,
): Result<Operation> => {
  const form = held === undefined ? undefined : standing(held).form
  const newestMs = held === undefined ? -1 : Math.max(newestOperationMs(held), standing(held).timeMs)
  if (issuedAtMs === undefined) {
    return form === 'native'
      ? fail('form_mismatch', "the record is in the native form, which operations in Zynd's form cannot change")
      : ok({ ...operation, acceptedAtMs: Math.max(Math.floor(context.nodeMs), newestMs + 1) })
  }
  return form !== 'native' || issuedAtMs > newestMs
    ? ok(operation)
    : fail(
        'stale_write',
        `issued_at ${issuedAtMs} is not later than ${newestMs}, the time of the latest accepted operation`,
      )
}

/** Rejects native updates of a registration in Zynd's form (M3, M7). A native deregistration is always allowed. */
export const formProblem = (operation: Operation, live: Pick<EntityRecord, 'form'>): Failure | undefined => {
  if (operation.form !== 'native' || live.form !== 'zynd' || isDeregistration(operation.kind)) return undefined
  const remedy =
    operation.kind === 'claim_handle'
      ? 'register again with the handle, as `rollcall developer register --name NAME --handle HANDLE` does'
      : 'register again in the native form first'
  return fail('form_mismatch', `the registration is in Zynd's form; ${remedy}`)
}

/** Returns the live record of the entity after checking signer, id, form and time of the operation. */
export const authorizeOperation = (
  context: StepContext,
  event: EntityOperation,
): Result<{ readonly record: EntityRecord; readonly operation: Operation; readonly content: OperationContent }> => {
  const { id, operation, developerKey } = event
  const content = admit(context, operation)
  if (!content.ok) return content
  const held = context.state.entities.get(id)?.entry
  if (held === undefined) return fail('entity_not_found', `${id} is not registered`)
  const record = recordIn(held)
  if (record === undefined) return fail('entity_deregistered', `${id} was deregistered`)
  if (operation.by === 'developer') {
    const owner = ownerOf(record.profile)?.publicKey
    if (owner === undefined || developerKey === undefined || !equalBytes(owner, developerKey)) {
      return fail('forbidden', 'the signer is not the developer of this entity')
    }
  }
  if (operation.form === 'native' && content.value.body.entity_id !== id) {
    return fail('id_mismatch', 'the signed body names another entity')
  }
  const mixed = formProblem(operation, record)
  if (mixed !== undefined) return mixed
  const accepted = withOperationTime(context, held, operation, content.value)
  return accepted.ok ? ok({ record, operation: accepted.value, content: content.value }) : accepted
}
