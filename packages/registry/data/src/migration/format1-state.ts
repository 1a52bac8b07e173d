/** Computes what a record of store format 1 showed, by the rules of that format. */
import { INHERITED_FIELDS, type InheritedBinding, type Overlay, StoreError } from '@rollcall/core'
import {
  bindingsOf,
  formatSignature,
  isJsonObject,
  type Json,
  type JsonObject,
  type Operation,
  operationRules,
  parseJsonObject,
  type TimedOperation,
} from '@rollcall/protocol'
import type { OldRecord } from './format1-rows.ts'

const DEVELOPER_FIELDS = ['name', 'profile_url', 'github']
const PROFILE_KINDS: readonly string[] = ['register', 'update', 'register_developer', 'update_developer']

/** Returns the fields and the signed time of an operation. Unlike `operationContent`, it has no limit on the size. */
const contentOf = ({ id }: OldRecord, { kind, form, text }: Operation): { body: JsonObject; issuedAtMs?: number } => {
  if (form === 'zynd') {
    const body = operationRules(kind).body(text)
    if (body.ok) return { body: body.value }
  } else {
    const { body, issued_at: issuedAtMs } = parseJsonObject(text) ?? {}
    if (isJsonObject(body) && typeof issuedAtMs === 'number') return { body, issuedAtMs }
  }
  throw new StoreError('corrupt', `an operation of ${id} is unreadable`)
}

/**
 * Gives each operation in Zynd's form a time. The registration and the claims have their stamps. Others get the latest
 * possible time, so that they outrank the operations of a node that holds an earlier state of the record.
 */
export const timedOldOperations = (old: OldRecord): readonly TimedOperation[] => {
  const read = old.operations.map((operation) => ({ operation, ...contentOf(old, operation) }))
  const stamps = new Map<number, number>()
  const claimed = (field: string, kinds: readonly string[], claimMs: number | undefined): void => {
    const values = read.map(({ operation, body }) => (kinds.includes(operation.kind) ? body[field] : undefined))
    const current = values.findLast((value) => value !== undefined)
    const other = values.findLastIndex((value) => value !== undefined && value !== current)
    const index = values.indexOf(current, other + 1)
    // The latest operation keeps the time of the latest write. Claims whose order this changes are inherited.
    if (claimMs !== undefined && current !== undefined && index < read.length - 1) stamps.set(index, claimMs)
  }
  if (old.kind === 'record') claimed('name', ['register', 'update'], old.claim?.wallMs)
  else claimed('handle', ['claim_handle'], old.claim?.wallMs)
  claimed('entity_name', ['register', 'update', 'bind_name'], old.bindingClaim?.wallMs)
  let previousMs = -1
  return read.map(({ operation, body, issuedAtMs }, index) => {
    const latestMs = old.stamp.wallMs - (read.length - 1 - index)
    const acceptedAtMs = Math.max(previousMs + 1, index === 0 ? old.birth.wallMs : (stamps.get(index) ?? latestMs))
    previousMs = issuedAtMs === undefined ? acceptedAtMs : Math.max(previousMs, old.birth.wallMs)
    if (issuedAtMs !== undefined) return { operation, body, timeMs: issuedAtMs }
    return { operation: { ...operation, acceptedAtMs }, body, timeMs: acceptedAtMs }
  })
}

export const oldState = (
  old: OldRecord,
  operations: readonly TimedOperation[],
): Pick<Overlay, 'fields' | 'claim' | 'binding'> => {
  const fields: Record<string, Json> = {}
  for (const { operation, body } of operations) {
    if (!PROFILE_KINDS.includes(operation.kind)) continue
    for (const field of old.kind === 'record' ? INHERITED_FIELDS : DEVELOPER_FIELDS) {
      if (body[field] !== undefined) fields[field] = body[field]
    }
  }
  const text = old.kind === 'record' ? fields.name : operations.findLast(claimsHandle)?.body.handle
  const claim = old.claim && typeof text === 'string' ? { claim: { text, claimMs: old.claim.wallMs } } : {}
  const binding = bindingOf(old, operations)
  return { fields, ...claim, ...(binding && { binding }) }
}

const claimsHandle = ({ operation: { kind, form }, body }: TimedOperation): boolean =>
  kind === 'claim_handle' || (kind === 'register_developer' && form === 'native' && body.handle !== undefined)

/** Returns the only name of the entity: the latest one that an operation set. */
const bindingOf = (old: OldRecord, operations: readonly TimedOperation[]): InheritedBinding | undefined => {
  if (old.bindingClaim === undefined) return undefined
  const setting = operations.filter(({ operation }) => operation.kind !== 'release_name')
  const name = setting.findLast(({ body }) => body.entity_name !== undefined)?.body.entity_name
  const bindings = bindingsOf(setting, old.id)
  const binding = bindings.ok ? bindings.value.find((one) => one.name === name) : undefined
  if (binding === undefined) throw new StoreError('corrupt', `the name of ${old.id} is unreadable`)
  const versions = binding.versions.map((one) => ({ ...one, signature: formatSignature(one.signature) }))
  return { ...binding, versions, claimMs: old.bindingClaim.wallMs }
}
