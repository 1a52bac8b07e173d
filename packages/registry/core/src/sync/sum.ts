/**
 * Sums of SHA-256 hashes modulo 2^256, and fingerprints of such sums (S1a). One array can hold several consecutive
 * sums; `at` is the index of a sum.
 *
 * A hash is divided into limbs of 24 bits, which are added without carry. A double holds the sum of 2^29 limbs exactly,
 * so carries are needed only for the fingerprint. Carrying after each addition is five times slower.
 */

import { sha256 } from '@rollcall/protocol'

export const LIMBS = 11
const LIMB_BYTES = 3
export const HASH_BYTES = 32

export type Sum = Float64Array

export const zeroSum = (): Sum => new Float64Array(LIMBS)

/** Adds the hash that starts at `start` to a sum. */
export const addHash = (sum: Sum, bytes: Uint8Array, start = 0): void => {
  const last = LIMBS - 1
  for (let i = 0; i < last; i++) {
    const at = start + LIMB_BYTES * i
    sum[i] = (sum[i] ?? 0) + ((bytes[at] ?? 0) | ((bytes[at + 1] ?? 0) << 8) | ((bytes[at + 2] ?? 0) << 16))
  }
  // Only two bytes are left for the last limb.
  const at = start + LIMB_BYTES * last
  sum[last] = (sum[last] ?? 0) + ((bytes[at] ?? 0) | ((bytes[at + 1] ?? 0) << 8))
}

/** Converts a 32-byte hash to a sum, by default a new one. */
export const sumOf = (hash: Uint8Array, sum: Sum = zeroSum()): Sum => {
  sum.fill(0)
  addHash(sum, hash)
  return sum
}

/** Adds `other` to the sum at index `at`. */
export const addSum = (sums: Sum, other: Sum, at = 0): void => {
  for (let i = 0; i < LIMBS; i++) sums[at * LIMBS + i] = (sums[at * LIMBS + i] ?? 0) + (other[i] ?? 0)
}

/** Subtracts `other`, which must have been added before, from the sum at index `at`. */
export const subtractSum = (sums: Sum, other: Sum, at = 0): void => {
  for (let i = 0; i < LIMBS; i++) sums[at * LIMBS + i] = (sums[at * LIMBS + i] ?? 0) - (other[i] ?? 0)
}

/** Adds all sums before index `end` to `total`. */
export const addSumsBefore = (total: Sum, sums: Sum, end: number): void => {
  for (let i = 0; i < LIMBS; i++) {
    let limb = total[i] ?? 0
    for (let at = i; at < end * LIMBS; at += LIMBS) limb += sums[at] ?? 0
    total[i] = limb
  }
}

/**
 * Returns the first 16 bytes of SHA-256 over the sum (32 bytes) and the number of hashes (8 bytes), both little-endian.
 */
export const fingerprintOf = (sum: Sum, count: number): Uint8Array => {
  const bytes = new Uint8Array(HASH_BYTES + 8)
  let carry = 0
  for (let at = 0; at < HASH_BYTES; at++) {
    // Adds the limb that starts at this byte to the carry.
    if (at % LIMB_BYTES === 0) carry += sum[at / LIMB_BYTES] ?? 0
    bytes[at] = carry % 256
    carry = Math.floor(carry / 256)
  }
  new DataView(bytes.buffer).setBigUint64(HASH_BYTES, BigInt(count), true)
  return sha256(bytes).slice(0, 16)
}
