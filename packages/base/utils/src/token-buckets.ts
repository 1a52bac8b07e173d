/**
 * Token-bucket rate limiter with one bucket per key, such as an address or an entity id. The table of buckets is
 * bounded. A full table evicts the least recently used bucket. An evicted key starts with a full bucket again.
 */
import { LruMap } from './lru-map.ts'

const KEYS_MAX = 10_000

interface Clock {
  monotonicMs(): number
}

interface Bucket {
  tokens: number
  refilledMs: number
}

export class TokenBuckets {
  readonly #clock: Clock
  readonly #size: number
  readonly #periodMs: number
  readonly #buckets: LruMap<string, Bucket>

  /** @param size Capacity of a bucket, and its refill per `periodMs`. 0 disables the limit. */
  constructor(clock: Clock, size: number, onEvicted: () => void, periodMs = 60_000) {
    this.#clock = clock
    this.#size = size
    this.#periodMs = periodMs
    this.#buckets = new LruMap(KEYS_MAX, { onEvicted })
  }

  /**
   * Takes tokens, at most a full bucket. Returns 0, or the seconds until the bucket holds enough (at least 1) without
   * taking any.
   */
  take(key: string, count = 1): number {
    if (this.#size === 0) return 0
    const cost = Math.min(count, this.#size)
    const known = this.#buckets.get(key)
    const bucket = known ?? { tokens: this.#size, refilledMs: this.#clock.monotonicMs() }
    this.#refill(bucket)
    if (bucket.tokens < cost)
      return Math.max(1, Math.ceil(((cost - bucket.tokens) * this.#periodMs) / 1_000 / this.#size))
    bucket.tokens -= cost
    if (known !== undefined) return 0
    this.#forgetFull(bucket.refilledMs)
    this.#buckets.set(key, bucket)
    return 0
  }

  /** A bucket that nobody used for a period is full, like one that does not exist. */
  #forgetFull(nowMs: number): void {
    let { oldest } = this.#buckets
    while (oldest !== undefined && nowMs - oldest.value.refilledMs >= this.#periodMs) {
      this.#buckets.delete(oldest.key)
      oldest = this.#buckets.oldest
    }
  }

  /** Returns true if there is not even one token. */
  isEmpty(key: string): boolean {
    const bucket = this.#size === 0 ? undefined : this.#buckets.get(key)
    if (bucket === undefined) return false
    this.#refill(bucket)
    return bucket.tokens < 1
  }

  /** Returns a token to its bucket. An evicted bucket needs none, because it starts full. */
  refund(key: string): void {
    const bucket = this.#buckets.get(key)
    if (bucket !== undefined) bucket.tokens = Math.min(this.#size, bucket.tokens + 1)
  }

  #refill(bucket: Bucket): void {
    const nowMs = this.#clock.monotonicMs()
    bucket.tokens = Math.min(this.#size, bucket.tokens + ((nowMs - bucket.refilledMs) * this.#size) / this.#periodMs)
    bucket.refilledMs = nowMs
  }
}
