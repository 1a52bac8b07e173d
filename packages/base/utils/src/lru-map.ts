import { LRUCache } from 'lru-cache'

/** A map of bounded size that evicts the least recently used entry. */
export class LruMap<K extends NonNullable<unknown>, V extends NonNullable<unknown>> extends LRUCache<K, V> {
  /** `max` limits the number of entries, or the sum of their sizes if `sizeOf` is given. */
  constructor(
    max: number,
    { sizeOf, onEvicted }: { readonly sizeOf?: (value: V) => number; readonly onEvicted?: (key: K) => void } = {},
  ) {
    // With its option `max`, the library would allocate room for all entries at once. It accepts only sizes above 0.
    super({
      maxSize: Math.max(1, max),
      sizeCalculation: (value) => sizeOf?.(value) || 1,
      ...(onEvicted && { disposeAfter: (_, key, reason) => reason === 'evict' && onEvicted(key) }),
    })
  }

  /** The entry that would be evicted next. */
  get oldest(): { readonly key: K; readonly value: V } | undefined {
    const { value: key } = this.rkeys().next()
    return key === undefined ? undefined : { key, value: this.peek(key) as V }
  }

  /** Returns the value of `key`, or computes and stores it. */
  getOrCompute(key: K, compute: () => V): V {
    const known = this.get(key)
    if (known !== undefined) return known
    const value = compute()
    this.set(key, value)
    return value
  }
}
