/**
 * A signed heartbeat, in one of three accepted forms (L2, L10; zynd-wire.md §6):
 *
 * - `native`: bound to a node and to the nonce of its challenge, so a captured beat cannot be replayed. The signature
 *   covers the status: a goodbye is a beat with status inactive.
 * - `zynd`: sent by the existing SDKs. The signature covers only the timestamp.
 * - `documented`: described in Zynd's documentation. The signature covers id and timestamp, concatenated.
 *
 * The last two can be replayed within the skew. `security.zynd_signatures = false` rejects them.
 */
import { type JsonObject, parseJsonObject } from '../encoding/canonical-json.ts'
import { type Encodable, type Reader, reject, rejectUnknown } from '../encoding/codec.ts'
import { LIMITS } from '../errors/limits.ts'
import { fail, ok, type Result } from '../errors/result.ts'
import type { SignatureCheck } from '../signing/crypto.ts'
import { type EntityId, type NodeId, parseEntityId } from '../signing/ids.ts'
import { nodeIdOf, nodePublicKey, PUBLIC_KEY_BYTES, parseSignature, SIGNATURE_BYTES } from '../signing/keys.ts'
import { DOMAINS, signedBytes } from '../signing/signed-bytes.ts'
import { equalBytes } from '../text/compare.ts'
import { utf8 } from '../text/text.ts'

export const BEAT_FORMS = ['native', 'zynd', 'documented'] as const
export type BeatForm = (typeof BEAT_FORMS)[number]
export const STATUSES = ['active', 'inactive'] as const
export type Status = (typeof STATUSES)[number]

/** Reasons that a goodbye can state. Only `stopped` is planned. */
export const GOODBYE_REASONS = ['stopped', 'check_failed', 'exited'] as const
export type GoodbyeReason = (typeof GOODBYE_REASONS)[number]

/**
 * Returns the text that a goodbye signs in the place of the nonce (U7). Nodes that know no reasons verify, store and forward
 * such a goodbye like any other.
 */
export const nonceWithReason = (nonce: string, reason: GoodbyeReason | undefined): string =>
  reason === undefined ? nonce : `${nonce} ${reason}`

/** Returns the reason of a goodbye; undefined if it states none, and for other beats. */
export const goodbyeReasonOf = ({ status, text }: Beat): GoodbyeReason | undefined =>
  status === 'active' ? undefined : GOODBYE_REASONS.find((reason) => text.endsWith(` ${reason}`))

export interface Beat {
  readonly form: BeatForm
  /** Time of the entity's clock, in milliseconds since the Unix epoch. */
  readonly timeMs: number
  /** Nonce of the challenge in the native form, otherwise the timestamp exactly as sent. */
  readonly text: string
  /** `inactive` marks a goodbye. Only the native form has it. */
  readonly status: Status
  /** Node to which a native beat is bound. */
  readonly node: NodeId | undefined
  readonly signature: Uint8Array
}

/** Returns the bytes covered by the signature of a native beat. */
export const nativeBeatBytes = (beat: {
  readonly entityId: EntityId
  readonly node: NodeId
  readonly nonce: string
  readonly timeMs: number
  readonly status: Status
}): Uint8Array => signedBytes(DOMAINS.beat, beat.node, beat.nonce, beat.entityId, String(beat.timeMs), beat.status)

/** Returns the signature to verify before accepting `beat` for the entity `id`. */
export const beatCheck = (beat: Beat, id: EntityId, publicKey: Uint8Array): SignatureCheck => ({
  publicKey,
  messages: [messageOf(beat, id)],
  signature: beat.signature,
})

const messageOf = (beat: Beat, id: EntityId): Uint8Array => {
  if (beat.form === 'zynd') return utf8(beat.text)
  if (beat.form === 'documented') return utf8(id + beat.text)
  if (beat.node === undefined) throw new Error('native beat without a node id')
  return nativeBeatBytes({ entityId: id, node: beat.node, nonce: beat.text, timeMs: beat.timeMs, status: beat.status })
}

const RFC3339 = /^\d{4}-\d\d-\d\d[Tt ]\d\d:\d\d:\d\d(\.\d{1,9})?([Zz]|[+-]\d\d:\d\d)$/
const UNIX_SECONDS = /^\d{1,11}$/

/** Parses a timestamp of Zynd's clients (RFC 3339 or Unix seconds) to milliseconds since the Unix epoch. */
export const parseBeatTime = (text: string): number | undefined => {
  if (UNIX_SECONDS.test(text)) return Number(text) * 1000
  if (!RFC3339.test(text)) return undefined
  const ms = Date.parse(text.toUpperCase().replace(' ', 'T'))
  return Number.isNaN(ms) || ms < 0 ? undefined : ms
}

/** Parses a frame of `WS /v1/entities/{id}/ws`: `{timestamp, signature}`. */
export const parseZyndFrame = (text: string): Result<Beat> => {
  const frame = parseJsonObject(text)
  if (frame === undefined) return fail('malformed', 'frame is not a JSON object')
  return zyndBeat('zynd', frame)
}

/** Parses a frame of `WS /v1/heartbeat`: `{agent_id, timestamp, signature}`, optionally with `type: "heartbeat"`. */
export const parseDocumentedFrame = (text: string): Result<{ readonly entityId: EntityId; readonly beat: Beat }> => {
  const frame = parseJsonObject(text)
  if (frame === undefined) return fail('malformed', 'frame is not a JSON object')
  if (frame.type !== undefined && frame.type !== 'heartbeat') {
    return fail('malformed', `unknown frame type ${JSON.stringify(frame.type)}, expected "heartbeat"`)
  }
  const id = frame.agent_id ?? frame.entity_id
  const entityId = typeof id === 'string' ? parseEntityId(id) : undefined
  if (entityId === undefined) return fail('malformed', 'agent_id is not an entity id')
  const beat = zyndBeat('documented', frame)
  return beat.ok ? ok({ entityId, beat: beat.value }) : beat
}

const zyndBeat = (form: 'zynd' | 'documented', frame: JsonObject): Result<Beat> => {
  const { timestamp, signature } = frame
  const text = typeof timestamp === 'number' && form === 'documented' ? String(timestamp) : timestamp
  const timeMs = typeof text === 'string' && text.length <= LIMITS.timestampCharsMax ? parseBeatTime(text) : undefined
  if (typeof text !== 'string' || timeMs === undefined)
    return fail('malformed', 'timestamp is not an RFC 3339 time or Unix seconds')
  const bytes = typeof signature === 'string' ? parseSignature(signature) : undefined
  if (bytes === undefined) return fail('malformed', 'signature is not "ed25519:" followed by 64 bytes in base64')
  return ok({ form, timeMs, text, status: 'active', node: undefined, signature: bytes })
}

export const equalBeats = (a: Beat, b: Beat): boolean =>
  a.form === b.form &&
  a.timeMs === b.timeMs &&
  a.text === b.text &&
  a.status === b.status &&
  a.node === b.node &&
  equalBytes(a.signature, b.signature)

/** First field of an encoded beat. A goodbye is a native beat with status inactive. Append only. */
const BEAT_KINDS = { native: 0, goodbye: 1, zynd: 2, documented: 3 } as const

/** Returns the fields of a beat for encoding. In a message of `sender`, beats bound to that node omit its key. */
export const encodeBeat = (beat: Beat, sender?: NodeId): Encodable => {
  if (beat.node === undefined) return [BEAT_KINDS[beat.form], beat.text, beat.signature]
  const kind = beat.status === 'active' ? BEAT_KINDS.native : BEAT_KINDS.goodbye
  const node = beat.node === sender ? null : nodePublicKey(beat.node)
  return [kind, beat.timeMs, beat.text, node, beat.signature]
}

export const readBeat = (reader: Reader, sender?: NodeId): Beat => {
  const kind = reader.uint('beat kind')
  if (kind > BEAT_KINDS.documented) rejectUnknown(`unknown beat kind ${kind}`)
  if (kind === BEAT_KINDS.native || kind === BEAT_KINDS.goodbye) {
    return {
      form: 'native',
      timeMs: reader.uint('beat time'),
      text: reader.text('beat nonce', LIMITS.nonceCharsMax),
      status: kind === BEAT_KINDS.native ? 'active' : 'inactive',
      node: readNode(reader, sender),
      signature: reader.viewExactly('beat signature', SIGNATURE_BYTES),
    }
  }
  const text = reader.text('beat timestamp', LIMITS.timestampCharsMax)
  return {
    form: kind === BEAT_KINDS.zynd ? 'zynd' : 'documented',
    timeMs: parseBeatTime(text) ?? reject('invalid beat timestamp'),
    text,
    status: 'active',
    node: undefined,
    signature: reader.viewExactly('beat signature', SIGNATURE_BYTES),
  }
}

const readNode = (reader: Reader, sender: NodeId | undefined): NodeId => {
  const key = reader.optional(() => reader.viewExactly('beat node', PUBLIC_KEY_BYTES))
  if (key === undefined) return sender ?? reject('the beat has no node')
  const node = nodeIdOf(key)
  return node === sender ? reject('the beat repeats the key of the sender') : node
}
