/** A known signature with its input, the signed bytes and the signer. */
import { developerKey, entityKey, hex } from './ground.ts'

export interface SignatureVector {
  readonly name: string
  /** Input as received. For an operation, the text that is stored. */
  readonly input: string
  readonly by: 'entity' | 'developer'
  readonly public_key: string
  /** Signed bytes. */
  readonly message: string
  readonly signature: string
}

export const signed = (
  name: string,
  input: string,
  message: Uint8Array,
  by: 'entity' | 'developer' = 'entity',
): SignatureVector => {
  const signer = by === 'entity' ? entityKey : developerKey
  return {
    name,
    input,
    by,
    public_key: hex(signer.publicKey),
    message: hex(message),
    signature: hex(signer.sign(message)),
  }
}
