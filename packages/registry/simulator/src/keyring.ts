/**
 * Fast deterministic signatures for the simulator, which cannot be forged within a simulation. They take a fiftieth of the time
 * of Ed25519.
 *
 * A signature is the SHA-512 hash of secret and message; a public key is a hash of the secret. Only the keyring can map a public
 * key to its secret, so signing requires a signer. Keys and signatures have the lengths of Ed25519, so production code accepts them.
 *
 * With real Ed25519, verification would take ten times as long as all other work of a node. Package `identity` tests Ed25519.
 */
import { createHash } from 'node:crypto'
import {
  issueCertificate,
  type MemberSigner,
  nodeIdOf,
  type SignatureCheck,
  type Signer,
  type Verifier,
} from '@rollcall/protocol'

export class Keyring implements Verifier {
  readonly #seed: string
  readonly #secrets = new Map<string, Uint8Array>()

  constructor(seed: string) {
    this.#seed = seed
  }

  /** Returns the signer named `label`, the same on every call. */
  signer(label: string): Signer {
    const secret = createHash('sha256').update(`${this.#seed}/${label}`).digest()
    const publicKey = Uint8Array.from(createHash('sha256').update('public').update(secret).digest())
    this.#secrets.set(textOf(publicKey), secret)
    return { publicKey, sign: (message) => tag(secret, message) }
  }

  /** Returns the signer named `label` with a certificate of `cluster`. */
  member(label: string, cluster = 'cluster'): MemberSigner {
    const signer = this.signer(label)
    return { ...signer, certificate: issueCertificate(this.signer(cluster), nodeIdOf(signer.publicKey), 0) }
  }

  verify(publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array): Promise<boolean> {
    return Promise.resolve(this.isValid(publicKey, message, signature))
  }

  isValid(publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array): boolean {
    const secret = this.#secrets.get(textOf(publicKey))
    return secret !== undefined && Buffer.compare(tag(secret, message), signature) === 0
  }

  /** Returns true if the signature is valid for one of the messages. */
  isSigned({ publicKey, messages, signature }: SignatureCheck): boolean {
    return messages.some((message) => this.isValid(publicKey, message, signature))
  }
}

const tag = (secret: Uint8Array, message: Uint8Array): Uint8Array =>
  Uint8Array.from(createHash('sha512').update(secret).update(message).digest())

const textOf = (bytes: Uint8Array): string =>
  Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('latin1')
