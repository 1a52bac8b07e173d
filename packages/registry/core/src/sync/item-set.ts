/**
 * Items of a node ordered by (time, id), with fast fingerprints of any range (S1, S2). The structure is a B+ tree in
 * which each inner node caches the number of items below it and the sum of their hashes. Insert, remove and fingerprint cost
 * O(log n).
 *
 * Items are ordered by time because differences between two nodes are mostly recent changes, which are then adjacent.
 *
 * Alternatives considered: computing fingerprints on demand takes a second of CPU time for 100,000 items. In a sorted
 * array, an insert in the middle moves half of the items.
 */
import type { ItemKey, ItemRange, OrderedItem } from './item-key.ts'
import {
  addBefore,
  childAt,
  childFor,
  countBefore,
  fullLeaves,
  insertInto,
  lowerBound,
  type NewChild,
  type Node,
  newInner,
  newLeaf,
  type Prefix,
  parentsOf,
  putChild,
  removeFrom,
  totalOf,
  walk,
} from './item-nodes.ts'
import { fingerprintOf, type Sum, subtractSum, sumOf, zeroSum } from './sum.ts'

/** Returns the 16-byte fingerprint of the items between two positions (S1a). */
export const fingerprintBetween = (lower: Prefix, upper: Prefix): Uint8Array => {
  const sum = upper.sum.slice()
  subtractSum(sum, lower.sum)
  return fingerprintOf(sum, upper.count - lower.count)
}

export const NOTHING_BEFORE: Prefix = { count: 0, sum: zeroSum() }
export class ItemSet<T extends OrderedItem> {
  #root: Node<T> = newLeaf<T>()
  #count = 0
  /** The hash of the item that is being added. Creating an array takes longer than adding it. */
  readonly #added = zeroSum()

  get count(): number {
    return this.#count
  }

  /** Adds an item. The set must not contain its key. */
  insert(item: T): void {
    this.#count++
    const right = insertInto(this.#root, item, sumOf(item.hash, this.#added))
    if (right === undefined) return
    const left = this.#root
    const root = newInner<T>()
    putChild(root, 0, { ...totalOf(left), node: left, bound: right.bound })
    putChild(root, 1, right)
    this.#root = root
  }

  /** Adds items to an empty set, one leaf at each step. Takes half the time of inserting them one by one. */
  *fill(items: readonly T[]): Generator<void> {
    let level: NewChild<T>[] = []
    for (const leaf of fullLeaves(items)) {
      level.push(leaf)
      yield
    }
    while (level.length > 1) level = parentsOf(level)
    this.#root = level[0]?.node ?? newLeaf<T>()
    this.#count = items.length
  }

  /** Removes the item with this key. Returns false if there is none. */
  remove(key: ItemKey): boolean {
    if (removeFrom(this.#root, key) === undefined) return false
    this.#count--
    while (!this.#root.isLeaf && this.#root.children.length <= 1) this.#root = this.#root.children[0] ?? newLeaf<T>()
    return true
  }

  /** Returns the 16-byte fingerprint of a range, or without an argument the digest of the whole set. */
  fingerprint({ lower, upper }: ItemRange = { lower: undefined, upper: undefined }): Uint8Array {
    return fingerprintBetween(lower === undefined ? NOTHING_BEFORE : this.before(lower), this.before(upper))
  }

  /** Returns count and hash sum of the items before `key`, or of all items if it is undefined. */
  before(key: ItemKey | undefined): Prefix {
    if (key === undefined) return totalOf(this.#root)
    const sum = zeroSum()
    let count = 0
    let node = this.#root
    while (!node.isLeaf) {
      const index: number = childFor(node.bounds, key)
      addBefore(sum, node, index)
      count += countBefore(node, index)
      node = childAt(node, index)
    }
    const index = lowerBound(node.items, key)
    addBefore(sum, node, index)
    return { count: count + index, sum }
  }

  /** Returns the item at the zero-based position `rank`. */
  at(rank: number): T | undefined {
    const { items, index } = this.#find(rank)
    return items[index]
  }

  /** Returns count and hash sum of the first `rank` items. */
  first(rank: number): Prefix {
    const sum = zeroSum()
    this.#find(rank, sum)
    return { count: Math.min(rank, this.#count), sum }
  }

  /** Yields the items of a range in ascending order. */
  *range({ lower, upper }: ItemRange): Generator<T> {
    yield* walk(this.#root, lower, upper)
  }

  /** Finds the item at position `rank`. Adds the hashes of all items before it to `sum`. */
  #find(rank: number, sum?: Sum): { readonly items: readonly T[]; readonly index: number } {
    let left = rank
    let node = this.#root
    while (!node.isLeaf) {
      const last: number = node.children.length - 1
      let index = 0
      for (let count = node.counts[0] ?? 0; index < last && left >= count; count = node.counts[index] ?? 0) {
        left -= count
        index++
      }
      if (sum !== undefined) addBefore(sum, node, index)
      node = childAt(node, index)
    }
    const index = Math.min(left, node.items.length)
    if (sum !== undefined) addBefore(sum, node, index)
    return { items: node.items, index }
  }
}
