/**
 * Node certificates (C1): the cluster key signs the id of each node that it admits. A certificate has 72 bytes: the
 * time of issue in milliseconds since the Unix epoch as a big-endian u64, then the signature.
 */
import type { SignatureCheck, Signer } from '../signing/crypto.ts'
import type { NodeId } from '../signing/ids.ts'
import { SIGNATURE_BYTES } from '../signing/keys.ts'
import { DOMAINS, signedBytes } from '../signing/signed-bytes.ts'

const TIME_BYTES = 8
export const CERTIFICATE_BYTES: number = TIME_BYTES + SIGNATURE_BYTES

/** Issues a certificate that admits `node` to the cluster with the key `cluster`. */
export const issueCertificate = (cluster: Signer, node: NodeId, issuedAtMs: number): Uint8Array => {
  const certificate = new Uint8Array(CERTIFICATE_BYTES)
  new DataView(certificate.buffer).setBigUint64(0, BigInt(issuedAtMs))
  certificate.set(cluster.sign(messageOf(node, certificate)), TIME_BYTES)
  return certificate
}

/**
 * Returns the signature to verify before `certificate` admits `node`, or undefined if the certificate has the wrong
 * length.
 */
export const certificateCheck = (
  clusterKey: Uint8Array,
  node: NodeId,
  certificate: Uint8Array,
): SignatureCheck | undefined => {
  if (certificate.length !== CERTIFICATE_BYTES) return undefined
  const signature = certificate.subarray(TIME_BYTES)
  return { publicKey: clusterKey, messages: [messageOf(node, certificate)], signature }
}

/** Reads the time of issue in milliseconds since the Unix epoch from a certificate of the right length. */
export const certificateTimeMs = (certificate: Uint8Array): number =>
  Number(new DataView(certificate.buffer, certificate.byteOffset, TIME_BYTES).getBigUint64(0))

const messageOf = (node: NodeId, certificate: Uint8Array): Uint8Array =>
  signedBytes(DOMAINS.certificate, node, certificate.subarray(0, TIME_BYTES))
