/** Creates and encrypts developer keys for programs without a browser. The node does not store them. */
import { createCipheriv, createHash, createPrivateKey, createPublicKey, sign } from 'node:crypto'
import type { Random } from '@rollcall/core'
import { base64, type DeveloperId, developerIdOf, type Signer, utf8 } from '@rollcall/protocol'

export interface DeveloperKey {
  readonly seed: Uint8Array
  readonly signer: Signer
  readonly developerId: DeveloperId
}

const NONCE_BYTES = 12

export const makeDeveloperKey = (random: Random): DeveloperKey => {
  const seed = random.bytes(32)
  const key = createPrivateKey({ key: seed, format: 'raw-private', asymmetricKeyType: 'ed25519' })
  const publicKey = new Uint8Array(createPublicKey(key).export({ format: 'raw-public' }))
  const signer: Signer = { publicKey, sign: (message) => new Uint8Array(sign(null, message, key)) }
  return { seed, signer, developerId: developerIdOf(publicKey) }
}

/**
 * Encrypts a key in the format of Zynd's `auth login`: base64 of nonce (12 bytes), ciphertext and tag (16).
 * AES-256-GCM with the SHA-256 of the state as key encrypts the base64 text of seed and public key (zynd-wire.md §4.4).
 */
export const sealKey = ({ seed, signer }: DeveloperKey, state: string, random: Random): string => {
  const nonce = random.bytes(NONCE_BYTES)
  const secret = createHash('sha256').update(state, 'utf8').digest()
  const cipher = createCipheriv('aes-256-gcm', secret, nonce)
  const text = Buffer.concat([cipher.update(utf8(base64(Buffer.concat([seed, signer.publicKey])))), cipher.final()])
  return base64(Buffer.concat([nonce, text, cipher.getAuthTag()]))
}
