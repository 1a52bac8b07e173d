/** Frames of the native heartbeat socket `WS /v1/session` (api.md). Each frame is one JSON object. */

import {
  isJsonObject,
  isWellFormedJson,
  type Json,
  type JsonObject,
  parseJsonObject,
} from '../encoding/canonical-json.ts'
import type { ErrorCode } from '../errors/errors.ts'
import { LIMITS } from '../errors/limits.ts'
import { type Failure, fail, ok, type Result } from '../errors/result.ts'
import { type EntityId, type NodeId, parseEntityId } from '../signing/ids.ts'
import { parseSignature } from '../signing/keys.ts'
import { utf8 } from '../text/text.ts'
import { cutText } from '../text/user-text.ts'
import { type Beat, GOODBYE_REASONS, type GoodbyeReason, nonceWithReason, type Status } from './beat.ts'

/**
 * Supported protocol versions, oldest and newest. Peers and clients outside this range are rejected with
 * `protocol_incompatible`.
 */
export const PROTOCOL_VERSION_MIN = 1
export const PROTOCOL_VERSION = 1

export type ServerFrame =
  | {
      readonly type: 'challenge'
      readonly nonce: string
      readonly node_id: NodeId
      readonly server_time: number
      readonly protocol: number
    }
  | {
      readonly type: 'welcome'
      readonly interval_seconds: number
      readonly inactive_threshold_seconds: number
      readonly limits: { readonly frame_bytes: number; readonly entities: number; readonly health_bytes: number }
      /** URLs of other nodes for failover. */
      readonly nodes: readonly string[]
      /** Reasons that a goodbye may state. */
      readonly goodbye_reasons?: readonly string[]
      /** Time of the latest operation of each entity that this hello has added, by id (M9). */
      readonly updated_ms?: Readonly<Record<string, number>>
    }
  | {
      readonly type: 'ack'
      readonly entity_id: EntityId
      readonly timestamp_ms: number
      readonly server_time: number
      readonly next_expected_ms: number
      readonly status: Status
    }
  | {
      readonly type: 'error'
      readonly entity_id?: EntityId
      readonly error: ErrorCode | 'stale_heartbeat' | 'superseded'
      readonly message: string
      /** As in the error of a request. */
      readonly details?: Failure['details']
    }
  | { readonly type: 'moved'; readonly nodes: readonly string[] }

export type ClientFrame =
  | {
      readonly type: 'hello'
      readonly entities: readonly EntityId[]
      readonly protocol: number
      readonly client: string
    }
  | { readonly type: 'heartbeat'; readonly entityId: EntityId; readonly beat: NativeBeat; readonly health?: JsonObject }
  | { readonly type: 'goodbye'; readonly entityId: EntityId; readonly beat: NativeBeat; readonly health?: JsonObject }

/** A native beat as received. Node and nonce are those of its session. */
export interface NativeBeat {
  readonly timeMs: number
  readonly signature: Uint8Array
  readonly reason?: GoodbyeReason
}

/** Parses `{type: "heartbeat" | "goodbye", entity_id, timestamp_ms, signature, health?, reason?}` and `{type: "hello", …}`. */
export const parseClientFrame = (text: string): Result<ClientFrame> => {
  const frame = parseJsonObject(text)
  if (frame === undefined) return fail('malformed', 'frame is not a JSON object')
  switch (frame.type) {
    case 'hello':
      return parseHello(frame)
    case 'heartbeat':
    case 'goodbye':
      return parseBeatFrame(frame.type, frame)
    default:
      return fail('malformed', `unknown frame type ${JSON.stringify(frame.type)}`)
  }
}

const parseHello = (frame: JsonObject): Result<ClientFrame> => {
  const entities = frame.entities
  if (!Array.isArray(entities) || entities.length === 0 || entities.length > LIMITS.sessionEntitiesMax) {
    return fail('malformed', `entities is not a list of 1 to ${LIMITS.sessionEntitiesMax} entity ids`)
  }
  const ids = (entities as readonly Json[]).map((id) => (typeof id === 'string' ? parseEntityId(id) : undefined))
  const known = ids.filter((id) => id !== undefined)
  if (known.length !== ids.length) return fail('malformed', 'entities contains an invalid entity id')
  const protocol = frame.protocol
  if (typeof protocol !== 'number' || protocol < PROTOCOL_VERSION_MIN || protocol > PROTOCOL_VERSION) {
    return fail(
      'protocol_incompatible',
      `unsupported protocol version ${JSON.stringify(protocol)} (supported: ${PROTOCOL_VERSION_MIN} to ${PROTOCOL_VERSION})`,
    )
  }
  const client = typeof frame.client === 'string' ? cutText(frame.client, LIMITS.versionCharsMax) : ''
  return ok({ type: 'hello', entities: [...new Set(known)], protocol, client })
}

const parseBeatFrame = (type: 'heartbeat' | 'goodbye', frame: JsonObject): Result<ClientFrame> => {
  const entityId = typeof frame.entity_id === 'string' ? parseEntityId(frame.entity_id) : undefined
  if (entityId === undefined) return fail('malformed', 'entity_id is not an entity id')
  const timeMs = frame.timestamp_ms
  if (typeof timeMs !== 'number' || !Number.isSafeInteger(timeMs) || timeMs < 0) {
    return fail('malformed', 'timestamp_ms is not a time in milliseconds')
  }
  const signature = typeof frame.signature === 'string' ? parseSignature(frame.signature) : undefined
  if (signature === undefined) return fail('malformed', 'signature is not "ed25519:" followed by 64 bytes in base64')
  const stated = type === 'goodbye' ? (frame.reason ?? undefined) : undefined
  const reason = GOODBYE_REASONS.find((known) => known === stated)
  if (reason !== stated) return fail('malformed', `reason is not one of ${GOODBYE_REASONS.join(', ')}`)
  const beat = reason === undefined ? { timeMs, signature } : { timeMs, signature, reason }
  if (frame.health === undefined) return ok({ type, entityId, beat })
  const { health } = frame
  if (!isJsonObject(health) || utf8(JSON.stringify(health)).length > LIMITS.healthBytesMax) {
    return fail('malformed', `health is not an object of at most ${LIMITS.healthBytesMax} bytes`)
  }
  if (!isWellFormedJson(health)) return fail('malformed', 'health has half a character, or is nested too deeply')
  return ok({ type, entityId, beat, health })
}

/** Adds the node and the nonce of the session, which the signature covers (L10). */
export const bindBeat = (
  beat: NativeBeat,
  session: { readonly node: NodeId; readonly nonce: string; readonly status: Status },
): Beat => ({
  form: 'native',
  timeMs: beat.timeMs,
  text: nonceWithReason(session.nonce, beat.reason),
  status: session.status,
  node: session.node,
  signature: beat.signature,
})
