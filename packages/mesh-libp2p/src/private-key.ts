import { createPrivateKey, createPublicKey } from 'node:crypto'
import { privateKeyFromRaw } from '@libp2p/crypto/keys'
import type { PrivateKey } from '@libp2p/interface'

/** DER encoding of an Ed25519 private key up to its seed (RFC 8410 §7). */
const PKCS8_HEADER = Buffer.from('302e020100300506032b657004220420', 'hex')

/** Returns the Ed25519 key of a seed. libp2p's `generateKeyPairFromSeed` would first compute tables, and delay the start. */
export const privateKeyOf = (seed: Uint8Array): PrivateKey => {
  const key = createPrivateKey({ key: Buffer.concat([PKCS8_HEADER, seed]), format: 'der', type: 'pkcs8' })
  const { x = '' } = createPublicKey(key).export({ format: 'jwk' })
  // Of the seed alone, libp2p would silently make a secp256k1 key.
  return privateKeyFromRaw(Uint8Array.from([...seed, ...Buffer.from(x, 'base64url')]))
}
