import { createPublicKey, verify } from 'node:crypto'
import { strictEncoding } from '@rollcall/identity'
import type { Verifier } from '@rollcall/protocol'

/**
 * Verifies without worker threads. It resolves before manual time advances, and gives the same results as the other
 * verifiers, because it applies the same pre-check.
 */
export const inlineVerifier: Verifier = {
  verify(publicKey, message, signature) {
    if (!strictEncoding(publicKey, signature)) return Promise.resolve(false)
    const jwk = { kty: 'OKP', crv: 'Ed25519', x: Buffer.from(publicKey).toString('base64url') }
    return Promise.resolve(verify(null, message, createPublicKey({ key: jwk, format: 'jwk' }), signature))
  },
}
