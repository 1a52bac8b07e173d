/**
 * Shows that the sender of a request holds a key, so that an owner can read its own entries without a token (P2). The value of
 * the header is the public key, the time in milliseconds since the Unix epoch, and the signature, separated by spaces.
 */
import type { Signer } from './crypto.ts'
import { formatKey, formatSignature, parseKey, parseSignature } from './keys.ts'
import { DOMAINS, signedBytes } from './signed-bytes.ts'

export const KEY_PROOF_HEADER = 'x-rollcall-key-proof'

export interface KeyProof {
  readonly publicKey: Uint8Array
  readonly timeMs: number
  /** The bytes that `signature` must cover. */
  readonly message: Uint8Array
  readonly signature: Uint8Array
}

export const signKeyProof = (signer: Signer, nowMs: number): string => {
  const time = String(Math.floor(nowMs))
  return `${formatKey(signer.publicKey)} ${time} ${formatSignature(signer.sign(signedBytes(DOMAINS.key_proof, time)))}`
}

export const parseKeyProof = (text: string): KeyProof | undefined => {
  const [, key = '', time = '', signed = ''] = /^(\S+) (\d{1,15}) (\S+)$/.exec(text) ?? []
  const [publicKey, signature] = [parseKey(key), parseSignature(signed)]
  if (publicKey === undefined || signature === undefined) return undefined
  return { publicKey, timeMs: Number(time), message: signedBytes(DOMAINS.key_proof, time), signature }
}
