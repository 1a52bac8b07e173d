/** What a client has written into its record: a short hash and a time per field, because values can have 1 MiB (M9). */
import { base16, isJsonObject, type Json, sha256, utf8 } from '@rollcall/protocol'
import type { Entity, EntityFields } from '../answers.ts'
import { comparableText } from '../comparable-text.ts'

const HASH_BYTES = 8

/** Hashes of values by the names of their fields. */
export type FieldHashes = ReadonlyMap<string, string>

export const hashesOf = (fields: EntityFields): FieldHashes =>
  new Map(
    Object.entries(fields).flatMap(([field, value]) => (value === undefined ? [] : [[field, hashOf(field, value)]])),
  )

const hashOf = (field: string, value: Json | undefined): string =>
  base16(sha256(utf8(comparableText(field, value))).subarray(0, HASH_BYTES))

/** Parses an ISO 8601 time in an answer. */
export const timeOf = (value: Json | undefined): number | undefined => {
  const timeMs = typeof value === 'string' ? Date.parse(value) : Number.NaN
  return Number.isNaN(timeMs) ? undefined : timeMs
}

export class WrittenFields {
  readonly #fields = new Map<string, { readonly hash: string; readonly timeMs: number }>()

  /** Notes that the record had these values when a node answered with `entity`. */
  remember(hashes: FieldHashes, entity: Entity): void {
    const timeMs = timeOf(entity.updated_at) ?? 0
    for (const [field, hash] of hashes) this.#fields.set(field, { hash, timeMs })
  }

  /** Makes fields due whatever their next value is. A write whose answer is lost must not pass for one of the owner. */
  forget(hashes: FieldHashes): void {
    for (const field of hashes.keys()) this.#fields.set(field, { hash: '', timeMs: 0 })
  }

  /** Returns the wanted fields that have changed since their last write, or that `held` has lost. */
  due(wanted: FieldHashes, held: Entity): FieldHashes {
    return new Map(
      [...wanted].filter(([field, hash]) => this.#fields.get(field)?.hash !== hash || this.#isLost(field, held)),
    )
  }

  /** Returns true for a field that this client has never written, and whose wanted value the record already has. */
  isInherited(field: string, hash: string | undefined, held: Entity): boolean {
    return !this.#fields.has(field) && hashOf(field, held[field]) === hash
  }

  /** Returns true if `held` has lost a written field that is not among the wanted ones. */
  hasLostOthers(wanted: FieldHashes, held: Entity): boolean {
    return [...this.#fields.keys()].some((field) => !wanted.has(field) && this.#isLost(field, held))
  }

  #isLost(field: string, held: Entity): boolean {
    const written = this.#fields.get(field)
    const updatedMs = timeOf(isJsonObject(held.field_times) ? held.field_times[field] : undefined)
    if (written === undefined || (updatedMs ?? -1) >= written.timeMs) return false
    // A node may show a registered value in another spelling.
    return timeOf(held.registered_at) !== written.timeMs && hashOf(field, held[field]) !== written.hash
  }
}
