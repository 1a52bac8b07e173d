import { base58 } from '@scure/base'
import { equalBytes } from '../text/compare.ts'
import { base64, fromBase64 } from '../text/text.ts'
import { type NodeId, parseNodeId } from './ids.ts'
import { uint32At } from './uint32.ts'

const PREFIX = 'ed25519:'

export const PUBLIC_KEY_BYTES = 32
export const SIGNATURE_BYTES = 64

/** Formats a key as `ed25519:` followed by padded base64 (I2). */
export const formatKey = (publicKey: Uint8Array): string => PREFIX + base64(publicKey)
export const formatSignature: (signature: Uint8Array) => string = formatKey

const parse = (text: string, length: number): Uint8Array | undefined => {
  if (!text.startsWith(PREFIX)) return undefined
  const bytes = fromBase64(text.slice(PREFIX.length))
  return bytes?.length === length ? bytes : undefined
}

/**
 * Parses a 32-byte public key. Returns undefined if the text is malformed. Only the verifier checks that the key is a
 * valid point.
 */
export const parseKey = (text: string): Uint8Array | undefined => parse(text, PUBLIC_KEY_BYTES)
/** Parses a 64-byte signature. Returns undefined if the text is malformed. */
export const parseSignature = (text: string): Uint8Array | undefined => parse(text, SIGNATURE_BYTES)

// The libp2p peer id of an Ed25519 key is the identity multihash of its protobuf encoding (libp2p specs, peer-ids).
const PEER_ID_HEADER = Uint8Array.of(0x00, 0x24, 0x08, 0x01, 0x12, 0x20)

/** Maximum number of kept ids, well above the size of a cluster. */
const KEPT_IDS_MAX = 1_024
/** Each stored heartbeat has the key of its node, and base58 is slow. */
const keptKeys = new Map<NodeId, Uint8Array>()

/** Extracts the 32-byte public key from a node id. Callers share the result, and must not change it. */
export const nodePublicKey = (node: NodeId): Uint8Array => {
  const kept = keptKeys.get(node)
  if (kept !== undefined) return kept
  const publicKey = base58.decode(node).slice(PEER_ID_HEADER.length)
  if (keptKeys.size >= KEPT_IDS_MAX) keptKeys.clear()
  keptKeys.set(node, publicKey)
  return publicKey
}

/** Ids by the first four bytes of their keys. Heartbeats name their node, and base58 takes as long as reading the rest of them. */
const keptIds = new Map<number, { readonly publicKey: Uint8Array; readonly id: NodeId }>()

/** Returns the id of the node with the given 32-byte public key. */
export const nodeIdOf = (publicKey: Uint8Array): NodeId => {
  if (publicKey.length !== PUBLIC_KEY_BYTES) {
    throw new Error(`invalid node key: expected ${PUBLIC_KEY_BYTES} bytes, got ${publicKey.length}`)
  }
  const start = uint32At(publicKey, 0)
  const kept = keptIds.get(start)
  if (kept !== undefined && equalBytes(kept.publicKey, publicKey)) return kept.id
  // Parsing returns the interned string, and succeeds for every key.
  const id = parseNodeId(base58.encode(Uint8Array.of(...PEER_ID_HEADER, ...publicKey))) as NodeId
  if (keptIds.size >= KEPT_IDS_MAX) keptIds.clear()
  keptIds.set(start, { publicKey: new Uint8Array(publicKey), id })
  return id
}
