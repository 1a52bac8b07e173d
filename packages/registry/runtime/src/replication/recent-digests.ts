import { base16 } from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'

const DIGESTS_MAX = 4_096

/**
 * The digests that this node had recently (S3).
 *
 * While entries change all the time, the digest in the latest status of a peer never equals the present one of this node,
 * although no change is missing. It must be compared with those from the time at which the status was sent.
 */
export class RecentDigests {
  /** Times at which former digests were replaced. */
  readonly #replacedMs = new LruMap<string, number>(DIGESTS_MAX)
  #present = ''
  #changedMs = Number.NEGATIVE_INFINITY

  note(digest: Uint8Array, nowMs: number): void {
    const text = base16(digest)
    if (text === this.#present) return
    this.#replacedMs.set(this.#present, nowMs)
    this.#present = text
    this.#changedMs = nowMs
  }

  changedSince(sinceMs: number): boolean {
    return this.#changedMs >= sinceMs
  }

  /** Returns true if this node had the digest at the given time or later. */
  hadSince(digest: Uint8Array, sinceMs: number): boolean {
    const text = base16(digest)
    return text === this.#present || (this.#replacedMs.peek(text) ?? Number.NEGATIVE_INFINITY) >= sinceMs
  }
}
