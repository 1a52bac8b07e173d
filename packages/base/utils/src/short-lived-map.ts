/**
 * A map that lives for long, of values that live for a moment, such as running calls. Its keys should be small.
 *
 * A `Map` leaves a table behind whenever many entries were deleted, and V8 keeps what that table had until the next full garbage
 * collection (decision 014). Here it keeps only empty boxes, and not each call with its request and response.
 */
export class ShortLivedMap<K, V> {
  readonly #boxes = new Map<K, { value: V | undefined }>()

  get size(): number {
    return this.#boxes.size
  }

  get(key: K): V | undefined {
    return this.#boxes.get(key)?.value
  }

  set(key: K, value: V): void {
    this.delete(key)
    this.#boxes.set(key, { value })
  }

  delete(key: K): void {
    const box = this.#boxes.get(key)
    if (box === undefined) return
    box.value = undefined
    this.#boxes.delete(key)
  }

  /** In the order in which they were set. Entries may be deleted meanwhile. */
  *values(): Generator<V> {
    for (const { value } of this.#boxes.values()) yield value as V
  }
}
