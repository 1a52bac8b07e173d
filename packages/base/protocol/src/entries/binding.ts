/**
 * The names of an entity under its developer. The developer binds them by operations (zynd-wire S4), and the profile sets one
 * with `entity_name`. They are computed from the operations of the record, never stored separately.
 *
 * A name belongs to the developer's id, not to its handle. A developer can therefore bind names before it has a handle;
 * lookups find them once it has one.
 */

import { type Json, type JsonObject, textsIn } from '../encoding/canonical-json.ts'
import { LIMITS } from '../errors/limits.ts'
import { fail, ok, type Result } from '../errors/result.ts'
import { checkedName, nameProblem } from '../fields/names.ts'
import type { EntityId } from '../signing/ids.ts'
import { Newest } from './effective-operations.ts'
import type { Operation, TimedOperation } from './operation.ts'

export interface Binding {
  readonly name: string
  /** Empty if the operation set no version. */
  readonly version: string
  readonly capabilityTags: readonly string[]
  /**
   * Versions that the developer bound under the current name, oldest first. Empty if the name comes from a profile.
   */
  readonly versions: readonly BoundVersion[]
  /** Time of the earliest operation in the record that set the current name. */
  readonly claimMs: number
}

export interface BoundVersion {
  readonly version: string
  readonly capabilityTags: readonly string[]
  readonly signature: Uint8Array
  readonly boundAtMs: number
}

/** Validated fields of a `bind_name` operation. */
export interface BindingFields {
  readonly name: string
  readonly handle: string
  readonly version: string
  readonly capabilityTags: readonly string[]
}

/**
 * Returns the names that result from `operations`, oldest first; the latest name is last. A name ends when it is released. The
 * name of the profile also ends when the profile sets another. An entity without a developer has no names.
 */
export const bindingsOf = (operations: readonly TimedOperation[], id: EntityId): Result<readonly Binding[]> => {
  const names = new Names()
  let hasDeveloper = false
  let version = ''
  for (const one of operations) {
    const { operation, body, timeMs } = one
    if (operation.kind === 'register')
      hasDeveloper = body.developer_proof !== undefined && body.developer_proof !== null
    if (operation.kind === 'register' || operation.kind === 'update') {
      version = typeof body.version === 'string' ? body.version : version
      if (body.entity_name !== undefined) names.setByProfile(body.entity_name, { version, timeMs })
    } else if (operation.kind === 'bind_name') {
      if (body.entity_id !== id) return fail('id_mismatch', 'the binding names another entity')
      const fields = readBinding(body)
      if (fields !== undefined) names.bind(fields, one)
    } else if (operation.kind === 'release_name') {
      if (operation.form === 'native' && body.entity_id !== id)
        return fail('id_mismatch', 'a release names another entity')
      names.release(body.entity_name)
    }
  }
  return ok(hasDeveloper ? names.all() : [])
}

class Names {
  /** In the order in which they were set. */
  readonly #bindings = new Map<Json | undefined, Binding>()
  #ofProfile: Json | undefined
  /** Names bound or released since the profile set one. */
  #since = new Set<Json | undefined>()

  /** Ignores an invalid name, because it must not prevent the registration of the entity (N3). */
  setByProfile(name: Json, { version, timeMs }: { readonly version: string; readonly timeMs: number }): void {
    const before = this.#bindings.get(name)
    if (this.#isOfProfile()) this.#bindings.delete(this.#ofProfile)
    this.#ofProfile = name
    this.#since = new Set()
    if (typeof name !== 'string' || nameProblem(name) !== undefined || this.#bindings.has(name)) return
    const claimMs = before?.claimMs ?? timeMs
    this.#bindings.set(name, { name, version, capabilityTags: [], versions: [], claimMs })
  }

  bind(fields: BindingFields, by: TimedOperation): void {
    const binding = applyBinding(this.#bindings.get(fields.name), fields, by)
    this.release(fields.name)
    this.#bindings.set(fields.name, binding)
  }

  release(name: Json | undefined): void {
    this.#bindings.delete(name)
    this.#since.add(name)
  }

  all(): readonly Binding[] {
    // The release of an older name may be gone from the record by now (`nameFields`).
    if (this.#isOfProfile() && this.#since.size >= LIMITS.namesMax) this.#bindings.delete(this.#ofProfile)
    return [...this.#bindings.values()]
  }

  /** Returns true if only the profile sets its name, and no developer has bound it. */
  #isOfProfile(): boolean {
    return this.#bindings.get(this.#ofProfile)?.versions.length === 0
  }
}

/** Reads a binding that some node admitted, possibly with other limits (V2). A name that is invalid here is not shown. */
const readBinding = ({ entity_name: name, version, capability_tags: tags }: JsonObject): BindingFields | undefined =>
  typeof name !== 'string' || nameProblem(name) !== undefined
    ? undefined
    : { name, handle: '', version: typeof version === 'string' ? version : '', capabilityTags: textsIn(tags) }

/** Validates the fields of a `bind_name` operation that a client sent for the entity `id`. */
export const parseBinding = (operation: Operation, body: JsonObject, id: EntityId): Result<BindingFields> => {
  if (operation.by !== 'developer') return fail('malformed', 'bind_name must be signed by the developer')
  if (body.entity_id !== id) return fail('id_mismatch', 'the binding names another entity')
  const name = checkedName('entity_name', body.entity_name)
  if (!name.ok) return name
  const version = body.version ?? ''
  if (typeof version !== 'string' || version.length > LIMITS.versionCharsMax) {
    return fail('validation_failed', `version is not a string of at most ${LIMITS.versionCharsMax} characters`, {
      field: 'version',
    })
  }
  const tags = tagsOf(body.capability_tags)
  if (tags === undefined) {
    return fail(
      'validation_failed',
      `capability_tags is not a list of at most ${LIMITS.boundTagsMax} strings of at most ${LIMITS.tagCharsMax} characters`,
      {
        field: 'capability_tags',
      },
    )
  }
  const handle = typeof body.developer_handle === 'string' ? body.developer_handle : ''
  return ok({ name: name.value, handle, version, capabilityTags: tags })
}

const tagsOf = (value: Json | undefined): readonly string[] | undefined => {
  if (value === undefined || value === null) return []
  if (!Array.isArray(value) || value.length > LIMITS.boundTagsMax) return undefined
  const isText = (tag: Json): tag is string => typeof tag === 'string' && tag.length <= LIMITS.tagCharsMax
  return value.every(isText) ? value : undefined
}

const applyBinding = (before: Binding | undefined, fields: BindingFields, by: TimedOperation): Binding => {
  const { name, version, capabilityTags } = fields
  const earlier = before?.versions.filter((other) => other.version !== version) ?? []
  const bound = { version, capabilityTags, signature: by.operation.signature, boundAtMs: by.timeMs }
  const versions = [...earlier, bound].slice(-LIMITS.nameVersionsMax)
  return { name, version, capabilityTags, versions, claimMs: before?.claimMs ?? by.timeMs }
}

/**
 * Returns a function that lists the fields set by a name operation: the name and its version, if they are among the newest
 * ones. Call it from the newest operation to the oldest. A release counts like a version, so that no binding outlasts it.
 */
export const nameFields = (): ((operation: TimedOperation) => readonly string[]) => {
  const names = new Newest(LIMITS.namesMax)
  const statements = new Newest(LIMITS.nameVersionsMax)
  return ({ operation, body }) => {
    const name = `name ${body.entity_name}`
    const statement = operation.kind === 'release_name' ? `${name} released` : `${name} version ${body.version ?? ''}`
    return [...(names.has(name) ? [name] : []), ...(statements.has(statement) ? [statement] : [])]
  }
}
