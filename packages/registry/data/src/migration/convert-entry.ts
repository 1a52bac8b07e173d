/**
 * Converts one entry of store format 1. The converted entry depends only on the old one, so all nodes get the same bytes.
 * The rest becomes a row of the table `inherited`.
 */
import { type InheritedRow, type Overlay, StoreError } from '@rollcall/core'
import {
  type DeveloperRecord,
  developerIdOf,
  type EntityRecord,
  type Entry,
  entityTypeOf,
  formatKey,
  formatOf,
  type JsonObject,
  makeDeveloperRecord,
  makeRecord,
  makeTombstone,
  type Operation,
  type Result,
  type TimedOperation,
} from '@rollcall/protocol'
import type { OldEntry, OldRecord, OldTombstone } from './format1-rows.ts'
import { oldState, timedOldOperations } from './format1-state.ts'

export interface Converted {
  /** Undefined for a deregistration without a tombstone. */
  readonly entry: Entry | undefined
  readonly inherited: InheritedRow | undefined
  /** State of a record in format 1, also if the entry shows all of it. */
  readonly overlay?: Overlay
}

type Live = EntityRecord | DeveloperRecord

/** Default of format 1 for the difference between a signed time and the stamp of its operation. */
const SKEW_MS = 60_000

/** `stoppedAtMs`: time at which the store was last written. */
export const convertEntry = (old: OldEntry, stoppedAtMs: number): Converted => {
  if (old.kind === 'tombstone') return convertTombstone(old)
  if (old.kind !== 'grave') return convertRecord(old)
  const { wallMs } = old.stamp
  const endsAtMs = { zynd: wallMs, native: Math.max(wallMs, Math.min(wallMs + SKEW_MS, stoppedAtMs)) }
  return {
    entry: undefined,
    inherited: { reason: 'purged deregistration without a signature', isGrave: true, endsAtMs },
  }
}

const convertTombstone = ({ id, publicKey, stamp, issuedAtMs, operation }: OldTombstone): Converted => {
  // With a counter, the registration can be from the same millisecond.
  const acceptedAtMs = stamp.wallMs + Math.min(stamp.counter, 1)
  const timed = operation.form === 'zynd' ? { ...operation, acceptedAtMs } : operation
  const made = makeTombstone({ id, publicKey, operation: timed, registration: undefined })
  if (!made.ok) {
    const isOfDeveloper = operation.by === 'developer' && id !== developerIdOf(publicKey)
    const reason = isOfDeveloper
      ? 'deregistration by a developer, without the registration that names this developer'
      : `deregistration that is invalid today (${made.message})`
    return {
      entry: undefined,
      inherited: { reason, isGrave: true, endsAtMs: { zynd: acceptedAtMs, native: issuedAtMs } },
    }
  }
  if (operation.form === 'native' || issuedAtMs === 0) return { entry: made.value, inherited: undefined }
  const reason = "deregistration in Zynd's form, which cannot end a native registration on other nodes"
  return { entry: made.value, inherited: { reason, endsAtMs: { native: issuedAtMs } } }
}

const convertRecord = (old: OldRecord): Converted => {
  const operations = timedOldOperations(old)
  const [first, ...updates] = operations.map(({ operation }) => operation)
  const registered = make(old, first === undefined ? [] : [first])
  const reasons = new Set<string>()
  if (!registered.ok) {
    const isMissing = first?.kind !== 'register' && first?.kind !== 'register_developer'
    reasons.add(
      isMissing ? 'developer without a registration' : `registration that is invalid today (${registered.message})`,
    )
  }
  const entry = registered.ok ? withUpdates(registered.value, updates, reasons) : standIn(old, operations[0])
  const { form, registeredAtMs, updatedAtMs } = entry
  const overlay: Overlay = { form, registeredAtMs, updatedAtMs, isLocal: !registered.ok, ...oldState(old, operations) }
  if (entry.kind === 'record' && entry.bindings.some(({ name }) => name !== overlay.binding?.name)) {
    reasons.add('replaced full name, which other nodes show again')
  }
  // Native entries outrank those in Zynd's form, but this one had replaced them.
  const ends = form === 'zynd' && old.issuedAtMs > 0 ? { endsAtMs: { native: old.issuedAtMs } } : undefined
  return {
    entry,
    overlay,
    inherited: reasons.size === 0 ? ends : { reason: [...reasons].join('; '), overlay, ...ends },
  }
}

const make = ({ kind, id, publicKey }: OldRecord, operations: readonly Operation[]): Result<Live> =>
  kind === 'record'
    ? makeRecord({ id, publicKey, operations })
    : makeDeveloperRecord({ id: developerIdOf(publicKey), publicKey, operations })

/** Adds every update that is valid today, and the reasons for the others. */
const withUpdates = (registered: Live, updates: readonly Operation[], reasons: Set<string>): Live => {
  let entry = registered
  for (const update of updates) {
    if (update.form !== entry.form) {
      reasons.add('operation in another form than its registration')
      continue
    }
    const merged = formatOf(entry).merge(entry, [update])
    if (merged.ok) entry = merged.value
    else reasons.add(`${update.kind} that is invalid today (${merged.message})`)
  }
  return entry
}

/**
 * Returns a registration with only the identity, which its signature does not cover. The overlay adds the rest. It has
 * Zynd's form, so that its owner can replace it by a native registration (M7).
 */
const standIn = (old: OldRecord, first: TimedOperation | undefined): Live => {
  const { id, kind, publicKey, birth } = old
  const identity: JsonObject =
    kind === 'record' ? { entity_type: entityTypeOf(id), developer_proof: proofOf(first) } : {}
  const made = make(old, [
    {
      kind: kind === 'record' ? 'register' : 'register_developer',
      form: 'zynd',
      by: kind === 'record' ? 'entity' : 'developer',
      text: JSON.stringify({ public_key: formatKey(publicKey), name: kind === 'record' ? id : '', ...identity }),
      signature: first?.operation.signature ?? new Uint8Array(64),
      acceptedAtMs: birth.wallMs,
    },
  ])
  if (!made.ok) throw new StoreError('corrupt', `the entry ${id} is unreadable: ${made.message}`)
  return made.value
}

const PROOF_FIELDS = ['developer_public_key', 'developer_signature', 'signature', 'entity_index', 'index']

/** Returns the developer proof without unknown members, which can have any size. */
const proofOf = (registration: TimedOperation | undefined): JsonObject | null => {
  const proof = registration?.body.developer_proof ?? null
  return proof === null ? null : Object.fromEntries(Object.entries(proof).filter(([key]) => PROOF_FIELDS.includes(key)))
}
