/**
 * A signed gossip message or rule: origin, type, payload and the certificate of the origin (C1). The signature covers the
 * encoded payload (G2) but no routing metadata, so it remains valid when peers relay the message.
 */

import { decodeWith, encode } from '../encoding/codec.ts'
import { LIMITS } from '../errors/limits.ts'
import type { Result } from '../errors/result.ts'
import type { SignatureCheck, Signer } from '../signing/crypto.ts'
import type { NodeId } from '../signing/ids.ts'
import { nodeIdOf, nodePublicKey, SIGNATURE_BYTES } from '../signing/keys.ts'
import { DOMAINS, signedBytes } from '../signing/signed-bytes.ts'
import { CERTIFICATE_BYTES } from './certificate.ts'

/** Append only. */
export const ENVELOPE_TYPES = ['transitions', 'status', 'rule'] as const
export type EnvelopeType = (typeof ENVELOPE_TYPES)[number]

export interface Envelope {
  readonly origin: NodeId
  readonly type: EnvelopeType
  /** Signed bytes. Decode them only after the signature has been verified. */
  readonly payload: Uint8Array
  readonly signature: Uint8Array
  /** Proves that the origin is a member of the cluster. */
  readonly certificate: Uint8Array
}

/** Key and certificate of a cluster member, as needed to sign messages. */
export interface MemberSigner extends Signer {
  readonly certificate: Uint8Array
}

export const sealEnvelope = (type: EnvelopeType, payload: Uint8Array, member: MemberSigner): Uint8Array => {
  const signature = member.sign(signedBytes(DOMAINS[type], payload))
  return encode([nodeIdOf(member.publicKey), type, payload, signature, member.certificate])
}

export const openEnvelope = (bytes: Uint8Array): Result<Envelope> =>
  decodeWith('envelope', bytes, LIMITS.gossipBytesMax, (reader) => ({
    origin: reader.nodeId('origin'),
    type: reader.oneOf('type', ENVELOPE_TYPES),
    payload: reader.bytes('payload', LIMITS.gossipBytesMax),
    signature: reader.bytesExactly('signature', SIGNATURE_BYTES),
    certificate: reader.bytesExactly('certificate', CERTIFICATE_BYTES),
  }))

export const envelopeCheck = (envelope: Envelope): SignatureCheck => ({
  publicKey: nodePublicKey(envelope.origin),
  messages: [signedBytes(DOMAINS[envelope.type], envelope.payload)],
  signature: envelope.signature,
})
