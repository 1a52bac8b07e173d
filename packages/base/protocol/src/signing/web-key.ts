import { base64Url, utf8 } from '../text/text.ts'
import { sha256 } from './sha256.ts'

/** Returns an Ed25519 key as a JSON Web Key (RFC 8037). Its `kid` is the thumbprint (RFC 7638). */
export const webKeyOf = (publicKey: Uint8Array) => {
  const x = base64Url(publicKey)
  const kid = base64Url(sha256(utf8(`{"crv":"Ed25519","kty":"OKP","x":"${x}"}`)))
  return { kty: 'OKP', crv: 'Ed25519', x, kid, use: 'sig' } as const
}
