import { type EntityId, firstHashByteOf } from '@rollcall/protocol'
import { WideMap } from '@rollcall/utils'

/** Doubly linked list of the entities in one period, in order of arrival. */
interface Bucket {
  readonly number: number
  first: Link | undefined
  last: Link | undefined
}

interface Link {
  readonly id: EntityId
  bucket: Bucket
  previous: Link | undefined
  next: Link | undefined
}

/**
 * Groups entities by time into buckets of `bucketMs`. Setting a time is O(1). Finding due entities costs one step per
 * non-empty bucket, of which there are a few hundred per lease.
 *
 * Alternatives considered: a heap needs O(log n) per beat. A queue in order of arrival is not sorted, because the
 * clocks of owners differ. A Set for each bucket allocates new tables as it fills and empties (decision 014).
 */
export class TimeBuckets {
  readonly #bucketMs: number
  readonly #buckets = new Map<number, Bucket>()
  readonly #links = new WideMap<EntityId, Link>(firstHashByteOf)

  constructor(bucketMs = 1_000) {
    this.#bucketMs = bucketMs
  }

  set(id: EntityId, timeMs: number): void {
    const bucket = this.#bucketAt(timeMs)
    let link = this.#links.get(id)
    if (link?.bucket === bucket) return
    if (link === undefined) {
      link = { id, bucket, previous: undefined, next: undefined }
      this.#links.set(id, link)
    } else this.#unlink(link)
    append(bucket, link)
  }

  delete(id: EntityId): void {
    const link = this.#links.get(id)
    if (link === undefined) return
    this.#links.delete(id)
    this.#unlink(link)
  }

  get size(): number {
    return this.#links.size
  }

  has(id: EntityId): boolean {
    return this.#links.has(id)
  }

  /** Returns the start of the bucket of an entity. */
  timeOf(id: EntityId): number | undefined {
    const link = this.#links.get(id)
    return link && link.bucket.number * this.#bucketMs
  }

  ids(): Iterable<EntityId> {
    return this.#links.keys()
  }

  /** Returns at most `limit` entities whose bucket has ended at `nowMs`. */
  upTo(nowMs: number, limit: number): EntityId[] {
    const due: EntityId[] = []
    for (const bucket of this.#buckets.values()) {
      if ((bucket.number + 1) * this.#bucketMs > nowMs) continue
      for (let link = bucket.first; link !== undefined; link = link.next) {
        if (due.length >= limit) return due
        due.push(link.id)
      }
    }
    return due
  }

  /** Like `upTo`, and removes them. */
  takeUpTo(nowMs: number, limit: number): EntityId[] {
    const taken = this.upTo(nowMs, limit)
    for (const id of taken) this.delete(id)
    return taken
  }

  /** Yields entities ordered by bucket and id, starting after the id `after` in the bucket of `sinceMs`. */
  *from(sinceMs: number, after: EntityId | undefined): Generator<EntityId> {
    const first = Math.floor(sinceMs / this.#bucketMs)
    const buckets = [...this.#buckets.values()].filter(({ number }) => number >= first)
    for (const bucket of buckets.sort((a, b) => a.number - b.number)) {
      const ids: EntityId[] = []
      for (let link = bucket.first; link !== undefined; link = link.next)
        if (bucket.number > first || after === undefined || link.id > after) ids.push(link.id)
      yield* ids.sort()
    }
  }

  #bucketAt(timeMs: number): Bucket {
    const number = Math.floor(timeMs / this.#bucketMs)
    const known = this.#buckets.get(number)
    if (known !== undefined) return known
    const bucket = { number, first: undefined, last: undefined }
    this.#buckets.set(number, bucket)
    return bucket
  }

  #unlink({ bucket, previous, next }: Link): void {
    if (previous === undefined) bucket.first = next
    else previous.next = next
    if (next === undefined) bucket.last = previous
    else next.previous = previous
    if (bucket.first === undefined) this.#buckets.delete(bucket.number)
  }
}

const append = (bucket: Bucket, link: Link): void => {
  link.bucket = bucket
  link.previous = bucket.last
  link.next = undefined
  if (bucket.last === undefined) bucket.first = link
  else bucket.last.next = link
  bucket.last = link
}
