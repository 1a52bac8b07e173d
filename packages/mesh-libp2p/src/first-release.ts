/** Recognizes nodes of the first release, which have no certificates and cannot connect to later ones. */
import { equalBytes, utf8 } from '@rollcall/protocol'

/** Begins each negotiation of libp2p. The first release sends it in place of the certificate. */
export const NEGOTIATION = utf8('\x13/multistream/1.0.0\n')
/** With a pre-shared key, the first release begins each connection with a nonce of this length. */
const NONCE_BYTES = 24

export const FIRST_RELEASE =
  'rollcall 0.1.0 of commit 6e4ca93, which cannot connect to 0.2.0 or later; upgrade all such nodes at once (docs/upgrading.md)'

/** Returns true if the first frame of a socket is the nonce of a pre-shared key. */
export const isNonce = (frame: unknown): boolean => {
  const bytes = frame instanceof ArrayBuffer ? new Uint8Array(frame) : frame
  if (!(bytes instanceof Uint8Array) || bytes.length !== NONCE_BYTES) return false
  return !equalBytes(bytes.subarray(0, NEGOTIATION.length), NEGOTIATION)
}
