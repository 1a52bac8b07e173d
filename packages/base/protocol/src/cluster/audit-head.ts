/**
 * Head of a node's audit chain, signed by that node. Peers keep it as evidence, so that a rewritten history can be
 * proven (A1).
 *
 * The head has its own signature although the surrounding status is signed too. Otherwise peers would have to keep the
 * whole status, which has up to 64 KiB.
 */
import type { Encodable, Reader } from '../encoding/codec.ts'
import type { SignatureCheck, Signer } from '../signing/crypto.ts'
import type { NodeId } from '../signing/ids.ts'
import { nodePublicKey, SIGNATURE_BYTES } from '../signing/keys.ts'
import { DOMAINS, signedBytes } from '../signing/signed-bytes.ts'

interface Head {
  /** Number of the last link, 0 if the chain is empty. */
  readonly number: number
  readonly hash: Uint8Array
}

export interface SignedAuditHead extends Head {
  readonly signature: Uint8Array
}

const HASH_BYTES = 32

const bytesOf = ({ number, hash }: Head): Uint8Array => signedBytes(DOMAINS.audit_head, String(number), hash)

export const signAuditHead = ({ number, hash }: Head, signer: Pick<Signer, 'sign'>): SignedAuditHead => ({
  number,
  hash,
  signature: signer.sign(bytesOf({ number, hash })),
})

/** Returns the signature to verify before accepting `head` as one of `node`. */
export const auditHeadCheck = (head: SignedAuditHead, node: NodeId): SignatureCheck => ({
  publicKey: nodePublicKey(node),
  messages: [bytesOf(head)],
  signature: head.signature,
})

export const encodeAuditHead = ({ number, hash, signature }: SignedAuditHead): Encodable => [number, hash, signature]

export const readAuditHead = (reader: Reader): SignedAuditHead => ({
  number: reader.uint('number'),
  hash: reader.bytesExactly('hash', HASH_BYTES),
  signature: reader.bytesExactly('signature', SIGNATURE_BYTES),
})
