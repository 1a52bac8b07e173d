/** Creates signed native operations: the body of a write request, signed with the owner's key (I3). */
import {
  base16,
  formatSignedRequest,
  type JsonObject,
  nativeOperationBytes,
  nativePayload,
  type OperationKind,
  type OperationSigner,
  type Signer,
} from '@rollcall/protocol'

export interface SignedOperationInit {
  readonly kind: OperationKind
  readonly body: JsonObject
  /** Texts that the body names by their hashes. */
  readonly contents?: readonly string[]
  readonly signer: Signer
  /** `developer` if the signer is the developer whose proof the record has. */
  readonly by: OperationSigner
  readonly issuedAtMs: number
  readonly nonce: Uint8Array
}

export const signedOperation = (init: SignedOperationInit): string => {
  const { kind, body, signer, by, issuedAtMs, contents = [] } = init
  const text = nativePayload({ body, issuedAtMs: Math.floor(issuedAtMs), nonce: base16(init.nonce) })
  return formatSignedRequest({
    kind,
    form: 'native',
    by,
    text,
    signature: signer.sign(nativeOperationBytes(kind, text)),
    ...(contents.length === 0 ? {} : { contents }),
  })
}
