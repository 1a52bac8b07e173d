/**
 * Shows that the holder of the cluster key sends one request (P6). The value of the header has the form of a proof of a key.
 * The signature also covers the request, because the node that receives it could otherwise use it for any other.
 */
import type { Signer } from './crypto.ts'
import { type KeyProof, parseKeyProof } from './key-proof.ts'
import { formatKey, formatSignature } from './keys.ts'
import { DOMAINS, signedBytes } from './signed-bytes.ts'

export const OPERATOR_PROOF_HEADER = 'x-rollcall-operator-proof'

export interface ProvenRequest {
  readonly method: string
  /** A URL, or a path with its query. A proxy may remove what precedes the API, so that part is not signed. */
  readonly url: string
  readonly body: string
}

const bytesOf = (timeMs: number, { method, url, body }: ProvenRequest): Uint8Array => {
  const [path = ''] = url.split('?')
  return signedBytes(DOMAINS.operator, String(timeMs), method, url.slice(Math.max(0, path.lastIndexOf('/v1/'))), body)
}

export const signOperatorProof = (cluster: Signer, request: ProvenRequest, nowMs: number): string => {
  const timeMs = Math.floor(nowMs)
  return `${formatKey(cluster.publicKey)} ${timeMs} ${formatSignature(cluster.sign(bytesOf(timeMs, request)))}`
}

export const parseOperatorProof = (text: string, request: ProvenRequest): KeyProof | undefined => {
  const proof = parseKeyProof(text)
  return proof && { ...proof, message: bytesOf(proof.timeMs, request) }
}
