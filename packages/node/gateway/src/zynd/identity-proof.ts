/**
 * `/.well-known/zynd-registry.json`: binds the domain, the node key and the TLS key of this node (zynd-wire.md §4.4).
 * The signature covers the canonical JSON of all other fields.
 */

import type { Clock } from '@rollcall/core'
import type { NodeInfo, TlsSource } from '@rollcall/http'
import { canonicalJson, formatKey, formatSignature, registryIdOf, type Signer, utf8 } from '@rollcall/protocol'

const DAY_MS = 86_400_000
/** Validity of a proof. Long enough for cached copies, and short enough to limit the use of a lost key. */
const VALID_MS = 30 * DAY_MS
/** Interval between proofs, so that a fetched proof stays valid for weeks. */
const REISSUED_MS = DAY_MS

export interface IdentityProof {
  readonly type: 'registry-identity-proof'
  readonly version: '1.0'
  /** Host of the public URL; empty if there is none. */
  readonly domain: string
  readonly registry_id: string
  readonly ed25519_public_key: string
  /**
   * Public key fingerprint of the TLS certificate: `sha256:` and hexadecimal digits. Empty for plain HTTP or if
   * unknown.
   */
  readonly tls_spki_fingerprint: string
  readonly issued_at: string
  readonly expires_at: string
  readonly signature: string
}

export class IdentityProver {
  readonly #clock: Clock
  readonly #signer: Signer
  readonly #info: NodeInfo
  readonly #tls: TlsSource | undefined
  #proof: IdentityProof | undefined
  #issuedMs = 0

  constructor(init: {
    readonly clock: Clock
    readonly signer: Signer
    readonly info: NodeInfo
    readonly tls?: TlsSource | undefined
  }) {
    this.#clock = init.clock
    this.#signer = init.signer
    this.#info = init.info
    this.#tls = init.tls
  }

  proof(): IdentityProof {
    const nowMs = this.#clock.wallMs()
    const isRenewed = this.#proof?.tls_spki_fingerprint !== this.#fingerprint()
    if (this.#proof === undefined || isRenewed || Math.abs(nowMs - this.#issuedMs) >= REISSUED_MS) {
      this.#proof = this.#issue(nowMs)
      this.#issuedMs = nowMs
    }
    return this.#proof
  }

  #fingerprint(): string {
    return this.#info.url.startsWith('https:') ? (this.#tls?.spkiFingerprint ?? '') : ''
  }

  #issue(nowMs: number): IdentityProof {
    const { publicKey } = this.#signer
    const { url } = this.#info
    const fields = {
      type: 'registry-identity-proof',
      version: '1.0',
      domain: url === '' ? '' : new URL(url).hostname,
      registry_id: registryIdOf(publicKey),
      ed25519_public_key: formatKey(publicKey),
      tls_spki_fingerprint: this.#fingerprint(),
      issued_at: isoSeconds(nowMs),
      expires_at: isoSeconds(nowMs + VALID_MS),
    } as const
    return { ...fields, signature: formatSignature(this.#signer.sign(utf8(canonicalJson(fields)))) }
  }
}

const isoSeconds = (ms: number): string => new Date(ms).toISOString().replace(/\.\d{3}Z$/, 'Z')
