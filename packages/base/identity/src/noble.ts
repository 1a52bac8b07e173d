/** Ed25519 in pure JavaScript, for browsers and for code that is not performance-critical. */
import { ed25519 } from '@noble/curves/ed25519.js'
import { sha512 } from '@noble/hashes/sha2.js'
import { equalBytes, type Signer, type Verifier } from '@rollcall/protocol'
import { strictEncoding } from './strict-encoding.ts'

const { Point } = ed25519

/** Decodes a little-endian integer. */
const integerOf = (bytes: Uint8Array): bigint => {
  let value = 0n
  for (let i = bytes.length - 1; i >= 0; i--) value = (value << 8n) | BigInt(bytes[i] ?? 0)
  return value
}

/**
 * Verifies signatures with @noble/curves. It is about a hundred times slower than the native verifier and blocks the
 * event loop.
 *
 * The `verify` function of the library multiplies the equation by the cofactor 8 and therefore ignores torsion
 * components in A and R. OpenSSL checks S·B − k·A = R directly. RFC 8032 §5.1.7 allows both. All nodes and browsers
 * must agree (I2), so this implementation follows OpenSSL: it computes the left side and compares its encoding with R,
 * which need not be decoded.
 */
export class NobleVerifier implements Verifier {
  async verify(publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array): Promise<boolean> {
    return nobleVerify(publicKey, message, signature)
  }
}

/** Like `NobleVerifier`, for callers that cannot wait. */
export const nobleVerify = (publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array): boolean => {
  if (!strictEncoding(publicKey, signature)) return false
  const key = pointOf(publicKey)
  if (key === undefined) return false
  const encodedR = signature.subarray(0, 32)
  const k = integerOf(sha512.create().update(encodedR).update(publicKey).update(message).digest()) % Point.Fn.ORDER
  const left = Point.BASE.multiplyUnsafe(integerOf(signature.subarray(32))).subtract(key.multiplyUnsafe(k))
  return equalBytes(left.toBytes(), encodedR)
}

/** Decodes a point. Returns undefined if it is not on the curve. */
const pointOf = (bytes: Uint8Array): InstanceType<typeof Point> | undefined => {
  try {
    return Point.fromBytes(bytes, false)
  } catch {
    return undefined
  }
}

/** Returns the public key of a 32-byte seed. Throws if the length is wrong. */
export const publicKeyOf = (seed: Uint8Array): Uint8Array => ed25519.getPublicKey(seed)

/** Creates a signer from a 32-byte seed. Throws if the length is wrong. */
export const nobleSigner = (seed: Uint8Array): Signer => {
  const ownSeed = Uint8Array.from(seed)
  return { publicKey: publicKeyOf(ownSeed), sign: (message) => ed25519.sign(message, ownSeed) }
}
