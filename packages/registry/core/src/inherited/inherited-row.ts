/** Table `inherited`: data of store format 1 that no valid entry can express. See CHANGELOG.md. */
import {
  decodeWith,
  type EntityId,
  encode,
  entityIdOf,
  fail,
  type JsonObject,
  type OperationForm,
  ok,
  parseJsonObject,
  type Result,
  utf8,
} from '@rollcall/protocol'
import type { StoreOp } from '../ports/store.ts'

/** Stored as JSON. Members are never renamed. */
export interface InheritedRow {
  /** Text for the operator. Absent if the row changes nothing that a reader sees. */
  readonly reason?: string
  /** Per form, the time up to which entries of this id are outdated. */
  readonly endsAtMs?: { readonly [Form in OperationForm]?: number }
  /** True for a deregistration without a tombstone. */
  readonly isGrave?: boolean
  readonly overlay?: Overlay
  /** Registrations of any id up to this time never expire as unused (B2). */
  readonly keepsUntilMs?: number
}

/** State of a registration as format 1 showed it. Later operations replace the parts that they set. */
export interface Overlay {
  readonly form: OperationForm
  readonly registeredAtMs: number
  /** Time of the latest operation in the converted entry. */
  readonly updatedAtMs: number
  /** True if the entry only stands in for the registration. It has no valid signature and is never sent. */
  readonly isLocal: boolean
  /** Profile fields by their names on the wire. */
  readonly fields: JsonObject
  /** Display name of an entity, or handle of a developer. */
  readonly claim?: { readonly text: string; readonly claimMs: number }
  readonly binding?: InheritedBinding
}

/** A `Binding` with its signatures as text. */
export interface InheritedBinding {
  readonly name: string
  readonly version: string
  readonly capabilityTags: readonly string[]
  readonly claimMs: number
  readonly versions: readonly {
    readonly version: string
    readonly capabilityTags: readonly string[]
    readonly signature: string
    readonly boundAtMs: number
  }[]
}

/** Twice the largest entry of format 1 with room to spare: the row has its fields and its original. */
const ROW_BYTES_MAX = 1024 * 1024

/** `original`: the entry in format 1, with the signatures that the converted one lacks. No node reads it. */
export const putInherited = (id: EntityId, row: InheritedRow, original: Uint8Array = new Uint8Array()): StoreOp => ({
  kind: 'put',
  table: 'inherited',
  key: utf8(id),
  value: encode([JSON.stringify(row), original]),
})

/** Stores `keepsUntilMs` under the id of the zero key, for which no signature is valid. */
export const putKeepsUntil = (keepsUntilMs: number): StoreOp =>
  putInherited(entityIdOf('agent', new Uint8Array(32)), { keepsUntilMs })

export const readInheritedRow = (value: Uint8Array): Result<InheritedRow> => {
  const text = decodeWith('inherited row', value, ROW_BYTES_MAX, (reader) => {
    const json = reader.text('content', ROW_BYTES_MAX)
    reader.skip('original')
    return json
  })
  if (!text.ok) return text
  const row: InheritedRow | undefined = parseJsonObject(text.value)
  return row === undefined ? fail('malformed', 'inherited row: the content is not a JSON object') : ok(row)
}
