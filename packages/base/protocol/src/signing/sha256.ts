import { sha256 as algorithm } from '@noble/hashes/sha2.js'

interface NodeCrypto {
  readonly hash: (algorithm: string, data: Uint8Array, encoding: 'buffer') => Uint8Array
}

/** Reaches node:crypto without an import, which browsers could not resolve. Undefined in browsers. */
const nodeCrypto = (
  globalThis as { readonly process?: { readonly getBuiltinModule?: (name: string) => NodeCrypto } }
).process?.getBuiltinModule?.('crypto')

/** From this length on, node:crypto is faster: four times for a record. */
const LONG_BYTES = 256

const beginning = algorithm.create()
const state = algorithm.create()

/**
 * Returns the SHA-256 hash (FIPS 180-4) of the concatenated `parts`.
 *
 * Reuses one hash state: creating a state costs as much as hashing a hundred bytes, and each changed entry needs a
 * dozen hashes.
 */
export const sha256 = (...parts: readonly Uint8Array[]): Uint8Array => {
  const [first] = parts
  if (nodeCrypto !== undefined && parts.length === 1 && first !== undefined && first.length >= LONG_BYTES) {
    return new Uint8Array(nodeCrypto.hash('sha256', first, 'buffer'))
  }
  beginning._cloneInto(state)
  for (const part of parts) state.update(part)
  return state.digest()
}
