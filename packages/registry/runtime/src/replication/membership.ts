import type { Decisions } from '@rollcall/core'
import { certificateCheck, certificateTimeMs, equalBytes, LIMITS, type NodeId } from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'
import type { SignatureVerifier } from '../engine/signature-verifier.ts'

/** Members of the cluster: nodes with a certificate of the cluster key (C1) that the operator did not remove (C3). */
export class Membership {
  readonly #clusterKey: Uint8Array
  readonly #signatures: SignatureVerifier
  readonly #decisions: Decisions
  /** Last verified certificate of each node. Every message repeats it. */
  readonly #verified = new LruMap<NodeId, Uint8Array>(LIMITS.membersMax)

  constructor(init: {
    readonly clusterKey: Uint8Array
    readonly signatures: SignatureVerifier
    readonly decisions: Decisions
  }) {
    this.#clusterKey = init.clusterKey
    this.#signatures = init.signatures
    this.#decisions = init.decisions
  }

  async admits(node: NodeId, certificate: Uint8Array): Promise<boolean> {
    const verified = this.#verified.get(node)
    if (verified === undefined || !equalBytes(verified, certificate)) {
      const check = certificateCheck(this.#clusterKey, node, certificate)
      if (check === undefined || !(await this.#signatures.verify(check))) return false
      this.#verified.set(node, certificate)
    }
    return !this.isRemoved(node, certificate)
  }

  /** Returns true if neither the cluster key nor one that it has replaced has signed the certificate. */
  async isOfUnknownKey(node: NodeId, certificate: Uint8Array): Promise<boolean> {
    for (const key of [this.#clusterKey, ...(this.#decisions.rekey?.retiredKeys ?? [])]) {
      const check = certificateCheck(key, node, certificate)
      if (check === undefined || (await this.#signatures.verify(check))) return false
    }
    return true
  }

  /** Returns true if the cluster key or one that it has replaced has signed the certificate. */
  async wasMember(node: NodeId, certificate: Uint8Array): Promise<boolean> {
    const isWellFormed = certificateCheck(this.#clusterKey, node, certificate) !== undefined
    return isWellFormed && !(await this.isOfUnknownKey(node, certificate))
  }

  /** Returns true if the operator removed the node after this certificate was issued. */
  isRemoved(node: NodeId, certificate: Uint8Array | undefined = this.#verified.get(node)): boolean {
    return certificate !== undefined && this.#decisions.voids(node, certificateTimeMs(certificate))
  }
}
