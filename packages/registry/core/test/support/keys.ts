/** Keys of nodes, entities and developers. They are derived from labels, so ids are the same in each run. */
import { createHash, createPublicKey, type KeyObject, verify } from 'node:crypto'
import { nativeSigner } from '@rollcall/identity/node'
import {
  type EntityId,
  type EntityType,
  entityIdOf,
  type NodeId,
  nodeIdOf,
  type SignatureCheck,
  type Signer,
} from '@rollcall/protocol'

/** Returns the signer whose seed is the SHA-256 hash of `label`. */
export const signerOf = (label: string): Signer =>
  nativeSigner(Uint8Array.from(createHash('sha256').update(label).digest()))

const publicKeys = new Map<string, KeyObject>()

const publicKeyObject = (publicKey: Uint8Array): KeyObject => {
  const x = Buffer.from(publicKey).toString('base64url')
  const known = publicKeys.get(x)
  if (known !== undefined) return known
  const made = createPublicKey({ key: { kty: 'OKP', crv: 'Ed25519', x }, format: 'jwk' })
  publicKeys.set(x, made)
  return made
}

/** Verifies a check synchronously, for tests that cannot wait for a verifier. */
export const holds = ({ publicKey, messages, signature }: SignatureCheck): boolean =>
  messages.some((message) => verify(null, message, publicKeyObject(publicKey), signature))

/** Key and id of an entity. */
export interface Owner {
  readonly id: EntityId
  readonly type: EntityType
  readonly signer: Signer
}

const owners = new Map<string, Owner>()

/** Returns the owner with this label. Equal labels return the same object. */
export const ownerOf = (label: string, type: EntityType = 'agent'): Owner => {
  const key = `${type} ${label}`
  const known = owners.get(key)
  if (known !== undefined) return known
  const signer = signerOf(`entity ${label}`)
  const owner: Owner = { id: entityIdOf(type, signer.publicKey), type, signer }
  owners.set(key, owner)
  return owner
}

export interface NodeKey {
  readonly id: NodeId
  readonly signer: Signer
}

/** Returns `count` node keys in ascending order of id. */
export const nodeKeys = (count: number): NodeKey[] =>
  Array.from({ length: count }, (_, i) => signerOf(`node ${i}`))
    .map((signer) => ({ id: nodeIdOf(signer.publicKey), signer }))
    .sort((a, b) => (a.id < b.id ? -1 : 1))
