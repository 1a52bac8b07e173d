import { createPrivateKey, createPublicKey } from 'node:crypto'
import { privateKeyFromRaw } from '@libp2p/crypto/keys'
import type { PrivateKey } from '@libp2p/interface'

/** Returns the Ed25519 key of a seed. libp2p's `generateKeyPairFromSeed` would first compute tables, and delay the start. */
export const privateKeyOf = (seed: Uint8Array): PrivateKey => {
  const key = createPrivateKey({ key: seed, format: 'raw-private', asymmetricKeyType: 'ed25519' })
  // Of the seed alone, libp2p would silently make a secp256k1 key.
  return privateKeyFromRaw(Uint8Array.from([...seed, ...createPublicKey(key).export({ format: 'raw-public' })]))
}
