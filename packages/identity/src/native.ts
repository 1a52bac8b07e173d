/** Ed25519 with OpenSSL through node:crypto. Nodes verify with it where libsodium is not available (decision 012). */

import { createPrivateKey, createPublicKey, type KeyObject, sign, verify } from 'node:crypto'
import type { Signer, Verifier } from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'
import { SEED_BYTES } from './derivation.ts'
import { strictEncoding } from './strict-encoding.ts'

// DER encoding of an Ed25519 private key up to its 32 raw bytes (RFC 8410 §7).
const PKCS8_HEADER = Buffer.from('302e020100300506032b657004220420', 'hex')

// Imports keys as JSON Web Key (RFC 8037), which takes 10 microseconds instead of 95 for DER.
const publicKeyObject = (publicKey: Buffer): KeyObject =>
  createPublicKey({ key: { kty: 'OKP', crv: 'Ed25519', x: publicKey.toString('base64url') }, format: 'jwk' })

const KEYS_MAX = 20_000

export interface NativeVerifierInit {
  /**
   * Maximum cached keys, default 20,000. Each needs about 1.5 KiB, 30 MiB in total. If more entities send beats to this
   * node, a beat with an evicted key costs about 10 microseconds more on the event loop.
   */
  readonly keysMax?: number
}

/**
 * Verifies signatures on the thread pool of libuv, so the event loop is not blocked. The caller must limit the number
 * of concurrent calls.
 */
export class NativeVerifier implements Verifier {
  readonly #keys: LruMap<string, KeyObject>

  constructor(init: NativeVerifierInit = {}) {
    this.#keys = new LruMap(init.keysMax ?? KEYS_MAX)
  }

  verify(publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array): Promise<boolean> {
    if (!strictEncoding(publicKey, signature)) return Promise.resolve(false)
    const key = this.#keyObject(publicKey)
    return new Promise((resolve, reject) => {
      verify(null, message, key, signature, (error, holds) => (error === null ? resolve(holds) : reject(error)))
    })
  }

  #keyObject(publicKey: Uint8Array): KeyObject {
    const raw = Buffer.from(publicKey)
    return this.#keys.getOrCompute(raw.toString('latin1'), () => publicKeyObject(raw))
  }
}

/**
 * Creates a signer from a 32-byte seed. Signing is synchronous and takes about 50 microseconds. Throws if the length of
 * the seed is wrong.
 */
export const nativeSigner = (seed: Uint8Array): Signer => {
  if (seed.length !== SEED_BYTES) throw new Error(`invalid seed: expected ${SEED_BYTES} bytes, got ${seed.length}`)
  const key = createPrivateKey({ key: Buffer.concat([PKCS8_HEADER, seed]), format: 'der', type: 'pkcs8' })
  const { x } = createPublicKey(key).export({ format: 'jwk' })
  const publicKey = Uint8Array.from(Buffer.from(x ?? '', 'base64url'))
  return { publicKey, sign: (message) => Uint8Array.from(sign(null, message, key)) }
}
