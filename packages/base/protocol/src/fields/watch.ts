/** What a watcher writes into records: which entity vouches for an entry, and what its check and its calls found (H2, H3, H9). */
import { isJsonObject, type Json, type JsonObject } from '../encoding/canonical-json.ts'
import { fail } from '../errors/result.ts'
import type { SignatureCheck, Signer } from '../signing/crypto.ts'
import { type EntityId, entityIdOf, parseEntityId } from '../signing/ids.ts'
import { formatKey, formatSignature, parseSignature } from '../signing/keys.ts'
import { DOMAINS, signedBytes } from '../signing/signed-bytes.ts'
import { cutText } from '../text/user-text.ts'
import type { FieldType } from './field-types.ts'

/** Category of the entity that a watcher has for itself. */
export const WATCHER_CATEGORY = 'rollcall.watcher'
/** Label that tells the entries of one name apart. Of a container, it is the name that its replacement also has. */
export const ID_LABEL = 'rollcall.id'

export const isWatcher = ({ category }: { readonly category: string }): boolean => category === WATCHER_CATEGORY

export interface WatcherProof extends JsonObject {
  readonly entity_id: EntityId
  readonly signature: string
  /** Only in a `lastingProofJson`: the key of `entity_id`, and the watcher's signature of that key. */
  readonly public_key?: string
  readonly countersignature?: string
  /** Changes with the watcher's token, so that the new token writes the field and the audit log names it. */
  readonly token_mark?: string
  /** Present for a URL on loopback, which is the same address only for watchers with the same value here. */
  readonly machine?: string
}

export const watcherProofJson = (watcher: Signer, entryKey: Uint8Array): WatcherProof => ({
  entity_id: entityIdOf('agent', watcher.publicKey),
  signature: formatSignature(watcher.sign(signedBytes(DOMAINS.watcher, entryKey))),
})

/**
 * For the entity of a watcher itself, whose key changes with the paths of its sources. It ties that key to one that does not.
 * Each signs the other, because the watcher's team can write this field too.
 */
export const lastingProofJson = (lasting: Signer, watcher: Signer): WatcherProof => ({
  ...watcherProofJson(lasting, watcher.publicKey),
  public_key: formatKey(lasting.publicKey),
  countersignature: watcherProofJson(watcher, lasting.publicKey).signature,
})

export const watcherProofCheck = (
  proof: Pick<WatcherProof, 'signature'>,
  watcherKey: Uint8Array,
  entryKey: Uint8Array,
): SignatureCheck => ({
  publicKey: watcherKey,
  messages: [signedBytes(DOMAINS.watcher, entryKey)],
  signature: parseSignature(proof.signature) ?? new Uint8Array(),
})

const VERDICT_STATES = ['starting', 'failed', 'not_checked', 'failing', 'readmitted'] as const
export const CAUSE_CHARS_MAX = 300
export const START_SECONDS_MAX = 86_400

/**
 * Absent while all is well. A goodbye has no room for a cause, and health data stays at one node. `failing`: its check passes, but
 * its calls fail. `readmitted`: it was failing, and gets callers again although no call has succeeded since.
 */
export interface Verdict extends JsonObject {
  readonly state: (typeof VERDICT_STATES)[number]
  readonly cause?: string
  /** When a program started under an earlier registration, in milliseconds since the Unix epoch. */
  readonly started_ms?: number
  /** Time to start that the owner has set. */
  readonly start_seconds?: number
  /** When it began to fail, in milliseconds since the Unix epoch. */
  readonly since_ms?: number
  /** From when a node may send it a call on trial. */
  readonly trial_ms?: number
}

/** Returns true for the verdicts that need the feature `failing`. */
export const isOfCalls = (verdict: Verdict | null | undefined): boolean =>
  verdict?.state === 'failing' || verdict?.state === 'readmitted'

const OPTIONAL_IN_PROOF = ['public_key', 'countersignature', 'token_mark', 'machine']

const readProof = (value: Json): WatcherProof | undefined => {
  if (!isJsonObject(value) || typeof value.entity_id !== 'string' || typeof value.signature !== 'string')
    return undefined
  const id = parseEntityId(value.entity_id)
  const optional = OPTIONAL_IN_PROOF.flatMap((name) => (typeof value[name] === 'string' ? [[name, value[name]]] : []))
  return (
    id &&
    parseSignature(value.signature) && { entity_id: id, signature: value.signature, ...Object.fromEntries(optional) }
  )
}

const isUpTo = (value: Json | undefined, max: number): value is number =>
  typeof value === 'number' && value >= 0 && value <= max

const readVerdict = (value: Json): Verdict | undefined => {
  if (!isJsonObject(value)) return undefined
  const { cause, started_ms: startedMs, start_seconds: seconds, since_ms: sinceMs, trial_ms: trialMs } = value
  const state = VERDICT_STATES.find((one) => one === value.state)
  return (
    state && {
      state,
      ...(typeof cause === 'string' && cause !== '' && { cause: cutText(cause, CAUSE_CHARS_MAX) }),
      ...(isUpTo(startedMs, 2 ** 44) && { started_ms: startedMs }),
      ...(isUpTo(seconds, START_SECONDS_MAX) && { start_seconds: seconds }),
      ...(isUpTo(sinceMs, 2 ** 44) && { since_ms: sinceMs }),
      ...(isUpTo(trialMs, 2 ** 44) && { trial_ms: trialMs }),
    }
  )
}

const objectField = <T>(read: (value: Json) => T | undefined, properties: JsonObject): FieldType<T | undefined> => ({
  form: 'plain',
  schema: { type: 'object', properties },
  problem: (value, field) =>
    read(value) === undefined
      ? fail('validation_failed', `${field} is not an object with a valid ${Object.keys(properties)[0]}`, { field })
      : undefined,
  read,
})

export const watcherProof: FieldType<WatcherProof | undefined> = objectField(readProof, {
  entity_id: { type: 'string' },
  signature: { type: 'string' },
  ...Object.fromEntries(OPTIONAL_IN_PROOF.map((name) => [name, { type: 'string' }])),
})

export const verdict: FieldType<Verdict | undefined> = objectField(readVerdict, {
  state: { type: 'string', enum: [...VERDICT_STATES] },
  cause: { type: 'string' },
  started_ms: { type: 'number' },
  start_seconds: { type: 'number' },
  since_ms: { type: 'number' },
  trial_ms: { type: 'number' },
})
