import { base16, fromBase16, utf8 } from '../text/text.ts'
import { sha256 } from './sha256.ts'

/**
 * Id of an agent, service or developer, derived from its key (I1). Only functions in this file create values of this
 * type.
 */
export type EntityId = string & { readonly __brand: 'EntityId' }
/** Id of a developer. A subtype of `EntityId`, because entries, merge and sync treat developers like entities. */
export type DeveloperId = EntityId & { readonly __developer: true }
/** Id of a service that has an owner and instances. Entities of the type `service` are something else: single keys. */
export type ServiceId = EntityId & { readonly __service: true }
/** Id of a node: the libp2p peer id of its Ed25519 key, in base58btc (`12D3KooW…`). */
export type NodeId = string & { readonly __brand: 'NodeId' }

export type EntityType = 'agent' | 'service'

const ENTITY_ID = /^zns:(svc:)?[0-9a-f]{32}$/
const DEVELOPER_ID = /^zns:dev:[0-9a-f]{32}$/
const SERVICE_ID = /^zns:service:[0-9a-f]{32}$/
const NODE_ID = /^12D3KooW[1-9A-HJ-NP-Za-km-z]{44}$/
// Peer ids of the keys with 32 bytes 0x00 and 32 bytes 0xff. Base58 strings of equal length sort like their numeric
// values, so all ids in this range have the header of an Ed25519 key. Ids outside would be second ids of some key.
const NODE_ID_FIRST = '12D3KooW9pNAk8aiBuGVQtWRdbkLmo5qVL3e2h5UxbN2Nz9ttwiw'
const NODE_ID_LAST = '12D3KooWT3gYEvLJyx1FyyHqrmvdy1tMjpgxmu9aSeKMEuafQtyC'

const PREFIX = {
  agent: 'zns:',
  service: 'zns:svc:',
  developer: 'zns:dev:',
  owned: 'zns:service:',
  registry: 'zns:registry:',
} as const

const derive = (prefix: string, publicKey: Uint8Array): string => prefix + base16(sha256(publicKey).subarray(0, 16))

/** Derives the id of an entity from its type and its 32-byte public key (I1). */
export const entityIdOf = (type: EntityType, publicKey: Uint8Array): EntityId =>
  derive(PREFIX[type], publicKey) as EntityId

/** Derives the id of a developer from its 32-byte public key (I1). */
export const developerIdOf = (publicKey: Uint8Array): DeveloperId => derive(PREFIX.developer, publicKey) as DeveloperId

/** Derives the id of a service from the 32-byte public key of its owner and its name (O1). */
export const serviceIdOf = (ownerKey: Uint8Array, name: string): ServiceId =>
  derive(PREFIX.owned, Uint8Array.from([...ownerKey, ...utf8(name)])) as ServiceId

/** Derives the registry id by which Zynd's clients identify a node. */
export const registryIdOf = (publicKey: Uint8Array): string => derive(PREFIX.registry, publicKey)

/** Parses the id of an agent or service. Returns undefined for anything else, including the id of a developer. */
export const parseEntityId = (text: string): EntityId | undefined =>
  ENTITY_ID.test(text) ? (text as EntityId) : undefined

/** Parses the id of a developer. */
export const parseDeveloperId = (text: string): DeveloperId | undefined =>
  DEVELOPER_ID.test(text) ? (text as DeveloperId) : undefined

export const parseServiceId = (text: string): ServiceId | undefined =>
  SERVICE_ID.test(text) ? (text as ServiceId) : undefined

/** Parses the id of an entity, a developer or a service. */
export const parseEntryId = (text: string): EntityId | undefined =>
  parseEntityId(text) ?? parseDeveloperId(text) ?? parseServiceId(text)

export const isDeveloperId = (id: EntityId): id is DeveloperId => id.startsWith(PREFIX.developer)

export const isServiceId = (id: EntityId): id is ServiceId => id.startsWith(PREFIX.owned)

/** Returns true if the id names something that sends heartbeats. */
export const isEntityId = (id: EntityId): boolean => !isDeveloperId(id) && !isServiceId(id)

/** Checks that `id` is derived from `publicKey` (I1). */
export const followsFromKey = (id: EntityId, publicKey: Uint8Array): boolean =>
  id === (isDeveloperId(id) ? developerIdOf(publicKey) : entityIdOf(entityTypeOf(id), publicKey))

/**
 * Maximum interned node ids, well above the size of a cluster. The limit keeps ids from outside from filling memory.
 */
const KNOWN_NODES_MAX = 1_024
const knownNodes = new Map<string, NodeId>()

/** Parses a node id. Equal ids share one interned string, which saves memory and makes comparisons cheap. */
export const parseNodeId = (text: string): NodeId | undefined => {
  const known = knownNodes.get(text)
  if (known !== undefined) return known
  if (!NODE_ID.test(text) || text < NODE_ID_FIRST || text > NODE_ID_LAST) return undefined
  const id = text as NodeId
  if (knownNodes.size >= KNOWN_NODES_MAX) knownNodes.clear()
  knownNodes.set(id, id)
  return id
}

export const entityTypeOf = (id: EntityId): EntityType => (id.startsWith(PREFIX.service) ? 'service' : 'agent')

/**
 * Returns the first byte of the hash in an id, by which large maps of ids are split. A start reads ids in order, so it fills
 * one part at a time, which stays in the cache of the processor.
 */
export const firstHashByteOf = (id: EntityId): number => {
  const hashStart = id.length - 32
  return 16 * hexDigitAt(id, hashStart) + hexDigitAt(id, hashStart + 1)
}

const hexDigitAt = (text: string, at: number): number => {
  const code = text.charCodeAt(at)
  return code <= 0x39 ? code - 0x30 : code - 0x61 + 10
}

/** Byte after the hash in a packed id. Ids of agents have none. */
const PACKED_KIND = { service: 1, developer: 2, owned: 3 } as const

/** Packs an id into 16 bytes, or 17 for a service or developer. The text form has more than twice the length. */
export const packEntryId = (id: EntityId): Uint8Array => {
  const hash = fromBase16(id.slice(-32))
  if (isDeveloperId(id)) return Uint8Array.of(...hash, PACKED_KIND.developer)
  if (isServiceId(id)) return Uint8Array.of(...hash, PACKED_KIND.owned)
  return entityTypeOf(id) === 'agent' ? hash : Uint8Array.of(...hash, PACKED_KIND.service)
}

/** Restores an id from `packEntryId`. Returns undefined if the bytes are malformed. */
export const unpackEntryId = (bytes: Uint8Array): EntityId | undefined => {
  const hash = base16(bytes.subarray(0, 16))
  if (bytes.length === 16) return parseEntityId(PREFIX.agent + hash)
  if (bytes.length !== 17) return undefined
  if (bytes[16] === PACKED_KIND.service) return parseEntityId(PREFIX.service + hash)
  if (bytes[16] === PACKED_KIND.owned) return parseServiceId(PREFIX.owned + hash)
  return bytes[16] === PACKED_KIND.developer ? parseDeveloperId(PREFIX.developer + hash) : undefined
}
