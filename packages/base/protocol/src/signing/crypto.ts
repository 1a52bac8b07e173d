/**
 * Verifies Ed25519 signatures (RFC 8032) strictly: points and scalars that are non-canonical or of small order are
 * rejected (I2). The identity package has two implementations that agree on all vectors in packages/base/protocol/vectors.
 */
export interface Verifier {
  /** Returns false for malformed input and never rejects. A signature has 64 bytes, a public key 32. */
  verify(publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array): Promise<boolean>
}

/** Signs with one key. Signing is synchronous and deterministic (RFC 8032), so the pure core may call it. */
export interface Signer {
  readonly publicKey: Uint8Array
  sign(message: Uint8Array): Uint8Array
}

/**
 * A signature to verify, as data: the pure code creates it, the adapters verify it. The signature must cover one of
 * `messages`. There can be several, because Zynd's clients encode absent fields differently (zynd-wire S1).
 */
export interface SignatureCheck {
  readonly publicKey: Uint8Array
  readonly messages: readonly Uint8Array[]
  readonly signature: Uint8Array
}
