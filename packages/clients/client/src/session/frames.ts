/** Frames of the native heartbeat protocol, client side. The protocol package has the node side. */
import {
  CLOSE_CODES,
  type CloseReason,
  type CloseSpec,
  type EntityId,
  type EntityType,
  entityIdOf,
  formatSignature,
  type GoodbyeReason,
  isJsonObject,
  type Json,
  type JsonObject,
  LIMITS,
  type NodeId,
  nativeBeatBytes,
  nonceWithReason,
  parseEntityId,
  parseJsonObject,
  parseNodeId,
  type Signer,
  type Status,
  utf8,
} from '@rollcall/protocol'

/** Entity id with the key that signs its heartbeats. */
export interface SessionEntity {
  readonly id: EntityId
  readonly signer: Signer
}

export const sessionEntity = (signer: Signer, type: EntityType = 'agent'): SessionEntity => ({
  id: entityIdOf(type, signer.publicKey),
  signer,
})

export const helloFrame = (ids: readonly EntityId[], protocol: number, client: string): string =>
  JSON.stringify({ type: 'hello', entities: ids, protocol, client })

export interface BeatFrameInit {
  readonly entity: SessionEntity
  readonly timeMs: number
  readonly challenge: { readonly node: NodeId; readonly nonce: string }
  readonly health?: JsonObject | undefined
  /** Only for goodbyes, and only if the welcome offers it. */
  readonly reason?: GoodbyeReason | undefined
}

/** Creates a signed heartbeat, bound to the node and nonce of this connection (L10). */
export const heartbeatFrame = (init: BeatFrameInit): string => beatFrame('heartbeat', 'active', init)

/** Creates a signed goodbye, which makes the entity inactive immediately. */
export const goodbyeFrame = (init: BeatFrameInit): string => beatFrame('goodbye', 'inactive', init)

const beatFrame = (type: 'heartbeat' | 'goodbye', status: Status, init: BeatFrameInit): string => {
  const { entity, timeMs, challenge, health, reason } = init
  const nonce = nonceWithReason(challenge.nonce, reason)
  const signature = entity.signer.sign(
    nativeBeatBytes({ node: challenge.node, nonce, entityId: entity.id, timeMs, status }),
  )
  return JSON.stringify({
    type,
    entity_id: entity.id,
    timestamp_ms: timeMs,
    signature: formatSignature(signature),
    ...(health === undefined ? {} : { health }),
    ...(reason === undefined ? {} : { reason }),
  })
}

/** Returns true if the health data is within the size limit of nodes. */
export const healthFits = (health: JsonObject): boolean => utf8(JSON.stringify(health)).length <= LIMITS.healthBytesMax

/** Frame from a node. Validates only the fields that the client uses. Unknown frame types become `unknown`. */
export type NodeFrame =
  | {
      readonly kind: 'challenge'
      readonly node: NodeId
      readonly nonce: string
      readonly timeMs: number
      protocol: number
    }
  | {
      readonly kind: 'welcome'
      readonly intervalMs: number
      readonly thresholdMs: number
      readonly nodes: readonly string[]
      /** Absent if the node accepts no reason in a goodbye. */
      readonly goodbyeReasons?: readonly string[]
      /** Time of the latest operation of each added entity, by id. */
      readonly updatedMs?: JsonObject
    }
  | {
      readonly kind: 'ack'
      readonly entityId: EntityId
      readonly beatMs: number
      readonly timeMs: number
      readonly nextExpectedMs: number
      readonly status: Status
    }
  | {
      readonly kind: 'error'
      readonly entityId: EntityId | undefined
      readonly code: string
      readonly message: string
      readonly details?: JsonObject
    }
  | { readonly kind: 'moved'; readonly nodes: readonly string[] }
  | { readonly kind: 'unknown'; readonly type: string }

/** Parses a frame. Returns undefined for invalid frames and ignores unknown fields. */
export const parseNodeFrame = (text: string): NodeFrame | undefined => {
  const frame = parseJsonObject(text)
  if (frame === undefined || typeof frame.type !== 'string') return undefined
  const read = READERS[frame.type]
  return read === undefined ? { kind: 'unknown', type: frame.type } : read(frame)
}

const READERS: Readonly<Record<string, (frame: JsonObject) => NodeFrame | undefined>> = {
  challenge: (frame) => {
    const node = typeof frame.node_id === 'string' ? parseNodeId(frame.node_id) : undefined
    const { nonce, server_time: timeMs, protocol } = frame
    if (node === undefined || typeof nonce !== 'string' || nonce === '') return undefined
    if (!isTime(timeMs) || typeof protocol !== 'number') return undefined
    return { kind: 'challenge', node, nonce, timeMs, protocol }
  },
  welcome: (frame) => {
    const { interval_seconds: interval, inactive_threshold_seconds: threshold } = frame
    if (!isDuration(interval) || !isDuration(threshold)) return undefined
    return {
      kind: 'welcome',
      intervalMs: interval * 1000,
      thresholdMs: threshold * 1000,
      nodes: texts(frame.nodes),
      ...(frame.goodbye_reasons === undefined ? {} : { goodbyeReasons: texts(frame.goodbye_reasons) }),
      ...(isJsonObject(frame.updated_ms) && { updatedMs: frame.updated_ms }),
    }
  },
  ack: (frame) => {
    const entityId = typeof frame.entity_id === 'string' ? parseEntityId(frame.entity_id) : undefined
    const { timestamp_ms: beatMs, server_time: timeMs, next_expected_ms: nextExpectedMs, status } = frame
    if (entityId === undefined || !isTime(beatMs) || !isTime(timeMs) || !isTime(nextExpectedMs)) return undefined
    if (status !== 'active' && status !== 'inactive') return undefined
    return { kind: 'ack', entityId, beatMs, timeMs, nextExpectedMs, status }
  },
  error: (frame) => {
    const entityId = typeof frame.entity_id === 'string' ? parseEntityId(frame.entity_id) : undefined
    if (typeof frame.error !== 'string') return undefined
    const message = typeof frame.message === 'string' ? frame.message : frame.error
    return {
      kind: 'error',
      entityId,
      code: frame.error,
      message,
      ...(isJsonObject(frame.details) && { details: frame.details }),
    }
  },
  moved: (frame) => ({ kind: 'moved', nodes: texts(frame.nodes) }),
}

const isTime = (value: Json | undefined): value is number => typeof value === 'number' && value >= 0
/** Accepts 10 ms to 20 days. Shorter intervals would flood the node, longer ones exceed the limit of timers. */
const isDuration = (value: Json | undefined): value is number =>
  typeof value === 'number' && value >= 0.01 && value <= 20 * 86_400

const texts = (value: Json | undefined): readonly string[] =>
  Array.isArray(value) ? (value as readonly Json[]).filter((item) => typeof item === 'string').slice(0, 64) : []

/** Returns name and meaning of a close code, or undefined for codes that rollcall does not define. */
export const closeReason = (code: number): (CloseSpec & { readonly name: CloseReason }) | undefined => {
  const found = Object.entries(CLOSE_CODES).find(([, spec]) => spec.code === code)
  return found === undefined ? undefined : { name: found[0] as CloseReason, ...found[1] }
}
