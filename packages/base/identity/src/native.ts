/** Ed25519 with OpenSSL through node:crypto. Nodes verify with it where libsodium is not available (decision 012). */

import { createPrivateKey, createPublicKey, sign, verify } from 'node:crypto'
import type { Signer, Verifier } from '@rollcall/protocol'
import { SEED_BYTES } from './derivation.ts'
import { strictEncoding } from './strict-encoding.ts'

/**
 * Verifies signatures on the thread pool of libuv, so the event loop is not blocked. The caller must limit the number
 * of concurrent calls.
 */
export class NativeVerifier implements Verifier {
  verify(publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array): Promise<boolean> {
    if (!strictEncoding(publicKey, signature)) return Promise.resolve(false)
    const key = createPublicKey({ key: publicKey, format: 'raw-public', asymmetricKeyType: 'ed25519' })
    return new Promise((resolve, reject) => {
      verify(null, message, key, signature, (error, holds) => (error === null ? resolve(holds) : reject(error)))
    })
  }
}

/**
 * Creates a signer from a 32-byte seed. Signing is synchronous and takes about 50 microseconds. Throws if the length of
 * the seed is wrong.
 */
export const nativeSigner = (seed: Uint8Array): Signer => {
  if (seed.length !== SEED_BYTES) throw new Error(`invalid seed: expected ${SEED_BYTES} bytes, got ${seed.length}`)
  const key = createPrivateKey({ key: seed, format: 'raw-private', asymmetricKeyType: 'ed25519' })
  const publicKey = Uint8Array.from(createPublicKey(key).export({ format: 'raw-public' }))
  return { publicKey, sign: (message) => Uint8Array.from(sign(null, message, key)) }
}
