/** Decides from signed operations of the owner whether the key of an instance has ended (O8, O9). */
import { nobleVerify } from '@rollcall/identity'
import {
  type Json,
  type JsonObject,
  keyValidUntilMs,
  parseServiceEvidence,
  type ServiceProof,
} from '@rollcall/protocol'
import type { Entity } from '../answers.ts'
import { timeOf } from './written-fields.ts'

export class KeyEvidence {
  readonly #proof: ServiceProof
  /** Time of the latest operation that is known to list the key. */
  #listedAtMs: number | undefined
  /** Stands in for that time if no node has sent the operation: the key was listed when the instance registered. */
  #registeredAtMs: number | undefined
  /** End that a refusal has shown. It is kept because the clock of the node may be ahead of this one. */
  #untilMs = Number.POSITIVE_INFINITY

  constructor(proof: ServiceProof) {
    this.#proof = proof
  }

  /** Notes the answer of a node that accepts the key. */
  admitted(entity: Entity): void {
    this.#registeredAtMs ??= timeOf(entity.registered_at)
    const listing = this.#verified(entity.service_keys)
    if (listing === undefined || listing.untilMs < 0 || listing.timeMs <= (this.#listedAtMs ?? -1)) return
    this.#listedAtMs = listing.timeMs
    this.#untilMs = Number.POSITIVE_INFINITY
  }

  /** Returns true if the details of this refusal, or those of an earlier one, show that the key has ended. */
  hasEnded(details: JsonObject | undefined, nowMs: number): boolean {
    const listedAtMs = this.#listedAtMs ?? this.#registeredAtMs ?? Number.POSITIVE_INFINITY
    if (typeof details?.removed_ms === 'number' && details.removed_ms > listedAtMs) return true
    const shown = this.#verified(details?.service_keys)
    if (shown !== undefined && shown.untilMs < 0 && shown.timeMs > listedAtMs) return true
    if (shown !== undefined && shown.untilMs >= 0) this.#untilMs = Math.min(this.#untilMs, shown.untilMs)
    return this.#untilMs <= nowMs
  }

  /** `untilMs` is -1 if the operation does not list the key. */
  #verified(value: Json | undefined): { readonly timeMs: number; readonly untilMs: number } | undefined {
    const evidence = parseServiceEvidence(value, this.#proof)
    if (evidence === undefined) return undefined
    const { publicKey, messages, signature } = evidence.check
    if (!messages.some((message) => nobleVerify(publicKey, message, signature))) return undefined
    return { timeMs: evidence.timeMs, untilMs: keyValidUntilMs(evidence, this.#proof.serviceKey) }
  }
}
