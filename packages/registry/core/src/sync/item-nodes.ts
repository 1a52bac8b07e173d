/**
 * Nodes of the B+ tree in which a node keeps its items (item-set.ts).
 *
 * Invariant: every inner node caches counts and hash sums of its children. Leaves have 1 to NODE_MAX items in ascending
 * order, and only the root can be empty.
 */
import { compareKeys, type ItemKey, type OrderedItem } from './item-key.ts'
import { addHash, addSum, addSumsBefore, HASH_BYTES, LIMBS, type Sum, subtractSum, sumOf, zeroSum } from './sum.ts'

const NODE_MAX = 32

/** Count and hash sum of all items before a position. */
export interface Prefix {
  readonly count: number
  readonly sum: Sum
}

/** Adds up the hashes of its items when they are needed. Their sums would take more memory than the items. */
export interface Leaf<T> {
  readonly isLeaf: true
  readonly items: T[]
}

export interface Inner<T> {
  readonly isLeaf: false
  readonly children: Node<T>[]
  /**
   * Lower bound of each child: no item of the child is before it, and all items of previous children are. The first one
   * is unused.
   */
  readonly bounds: ItemKey[]
  readonly counts: Uint32Array
  readonly sums: Sum
}

export type Node<T> = Leaf<T> | Inner<T>

export const newLeaf = <T>(): Leaf<T> => ({ isLeaf: true, items: [] })

/** Reserves one extra slot, because nodes are split after they overflow. */
export const newInner = <T>(): Inner<T> => ({
  isLeaf: false,
  children: [],
  bounds: [],
  counts: new Uint32Array(NODE_MAX + 1),
  sums: new Float64Array((NODE_MAX + 1) * LIMBS),
})

export const childAt = <T>({ children }: Inner<T>, index: number): Node<T> => {
  const child = children[index]
  if (child === undefined)
    throw new Error(`child index ${index} out of range, the node has ${children.length} children`)
  return child
}

const lengthOf = <T>(node: Node<T>): number => (node.isLeaf ? node.items.length : node.children.length)

export const countBefore = <T>({ counts }: Inner<T>, end: number): number => {
  let count = 0
  for (let i = 0; i < end; i++) count += counts[i] ?? 0
  return count
}

/** Adds the hashes of all items in the first `end` items or children of a node to `total`. */
export const addBefore = <T extends OrderedItem>(total: Sum, node: Node<T>, end: number): void => {
  if (!node.isLeaf) addSumsBefore(total, node.sums, end)
  else for (let i = 0; i < end; i++) addHash(total, (node.items[i] as T).hash)
}

export const totalOf = <T extends OrderedItem>(node: Node<T>): Prefix => {
  const length = lengthOf(node)
  const sum = zeroSum()
  addBefore(sum, node, length)
  return { sum, count: node.isLeaf ? length : countBefore(node, length) }
}

/** Returns the index of the first key that is not before `key`. */
export const lowerBound = (keys: readonly ItemKey[], key: ItemKey): number => {
  let low = 0
  let high = keys.length
  while (low < high) {
    const middle = (low + high) >> 1
    const other = keys[middle]
    if (other !== undefined && compareKeys(other, key) < 0) low = middle + 1
    else high = middle
  }
  return low
}

/** Returns the index of the child whose key range contains `key`: the last one with a bound not after it. */
export const childFor = (bounds: readonly ItemKey[], key: ItemKey): number => {
  let low = 1
  let high = bounds.length
  while (low < high) {
    const middle = (low + high) >> 1
    const bound = bounds[middle]
    if (bound !== undefined && compareKeys(bound, key) <= 0) low = middle + 1
    else high = middle
  }
  return low - 1
}

/** A subtree to be inserted as a child. */
export interface NewChild<T> extends Prefix {
  readonly node: Node<T>
  readonly bound: ItemKey
}

export const putChild = <T>(inner: Inner<T>, index: number, { node, bound, count, sum }: NewChild<T>): void => {
  const { length } = inner.children
  inner.sums.copyWithin((index + 1) * LIMBS, index * LIMBS, length * LIMBS)
  inner.sums.set(sum, index * LIMBS)
  inner.counts.copyWithin(index + 1, index, length)
  inner.counts[index] = count
  inner.bounds.splice(index, 0, bound)
  inner.children.splice(index, 0, node)
}

const dropChild = <T>(inner: Inner<T>, index: number): void => {
  const { length } = inner.children
  inner.sums.copyWithin(index * LIMBS, (index + 1) * LIMBS, length * LIMBS)
  inner.counts.copyWithin(index, index + 1, length)
  inner.bounds.splice(index, 1)
  inner.children.splice(index, 1)
}

/** Inserts an item into the subtree. Returns the new right half if the node was split. */
export const insertInto = <T extends OrderedItem>(node: Node<T>, item: T, sum: Sum): NewChild<T> | undefined => {
  if (node.isLeaf) {
    const index = lowerBound(node.items, item)
    node.items.splice(index, 0, item)
    return node.items.length > NODE_MAX ? splitLeaf(node, splitAt(index)) : undefined
  }
  const index = childFor(node.bounds, item)
  addSum(node.sums, sum, index)
  node.counts[index] = (node.counts[index] ?? 0) + 1
  const right = insertInto(childAt(node, index), item, sum)
  if (right === undefined) return undefined
  subtractSum(node.sums, right.sum, index)
  node.counts[index] = (node.counts[index] ?? 0) - right.count
  putChild(node, index + 1, right)
  return node.children.length > NODE_MAX ? splitInner(node, splitAt(index + 1)) : undefined
}

/** Returns where to split a node after an insertion at `index`. Most items are the newest ones, and leave full nodes behind. */
const splitAt = (index: number): number => (index === NODE_MAX ? NODE_MAX : (NODE_MAX + 1) >> 1)

const splitLeaf = <T extends OrderedItem>(leaf: Leaf<T>, at: number): NewChild<T> => {
  const right = newLeaf<T>()
  right.items.push(...leaf.items.splice(at))
  const [first] = right.items
  // Copies only the key, because the item may be removed before the bound is.
  return asChild(right, first === undefined ? undefined : { timeMs: first.timeMs, id: first.id })
}

const splitInner = <T extends OrderedItem>(inner: Inner<T>, at: number): NewChild<T> => {
  const right = newInner<T>()
  right.sums.set(inner.sums.subarray(at * LIMBS))
  right.counts.set(inner.counts.subarray(at))
  right.bounds.push(...inner.bounds.splice(at))
  right.children.push(...inner.children.splice(at))
  return asChild(right, right.bounds[0])
}

const asChild = <T extends OrderedItem>(node: Node<T>, bound: ItemKey | undefined): NewChild<T> => {
  if (bound === undefined) throw new Error('split produced an empty node')
  return { ...totalOf(node), node, bound }
}

/** Yields the items in order, in full leaves. */
export function* fullLeaves<T extends OrderedItem>(items: readonly T[]): Generator<NewChild<T>> {
  // Copies of hashes and times. Reading them from the items in the new order would miss the cache each time.
  const hashes = new Uint8Array(items.length * HASH_BYTES)
  const times = new Float64Array(items.length)
  for (const [i, { timeMs, hash }] of items.entries()) {
    hashes.set(hash, i * HASH_BYTES)
    times[i] = timeMs
  }
  const order = Uint32Array.from(items.keys()).sort(
    (a, b) => (times[a] ?? 0) - (times[b] ?? 0) || compareKeys(items[a] as T, items[b] as T),
  )
  for (let start = 0; start < order.length; start += NODE_MAX) {
    const node = newLeaf<T>()
    const sum = zeroSum()
    for (const i of order.subarray(start, start + NODE_MAX)) {
      addHash(sum, hashes, i * HASH_BYTES)
      node.items.push(items[i] as T)
    }
    const { timeMs, id } = node.items[0] as T
    yield { node, bound: { timeMs, id }, sum, count: node.items.length }
  }
}

export const parentsOf = <T extends OrderedItem>(children: readonly NewChild<T>[]): NewChild<T>[] => {
  const parents: NewChild<T>[] = []
  for (let start = 0; start < children.length; start += NODE_MAX) {
    const parent = newInner<T>()
    for (const child of children.slice(start, start + NODE_MAX)) putChild(parent, parent.children.length, child)
    parents.push(asChild(parent, parent.bounds[0]))
  }
  return parents
}

/** Removes an item from the subtree. Returns its hash as a sum. */
export const removeFrom = <T extends OrderedItem>(node: Node<T>, key: ItemKey): Sum | undefined => {
  if (node.isLeaf) {
    const index = lowerBound(node.items, key)
    const found = node.items[index]
    if (found === undefined || compareKeys(found, key) !== 0) return undefined
    node.items.splice(index, 1)
    return sumOf(found.hash)
  }
  const index = childFor(node.bounds, key)
  const removed = removeFrom(childAt(node, index), key)
  if (removed === undefined) return undefined
  const count = (node.counts[index] ?? 0) - 1
  if (count === 0) {
    dropChild(node, index)
    return removed
  }
  subtractSum(node.sums, removed, index)
  node.counts[index] = count
  join(node, index === 0 ? 1 : index)
  return removed
}

/**
 * Merges a child into its predecessor if both fit with room to spare. Changed entries move to the end of the order, so
 * older nodes would otherwise remain nearly empty.
 */
const join = <T extends OrderedItem>(inner: Inner<T>, index: number): void => {
  const [left, right] = [inner.children[index - 1], inner.children[index]]
  const bound = inner.bounds[index]
  if (left === undefined || right === undefined || bound === undefined) return
  const [before, more] = [lengthOf(left), lengthOf(right)]
  if (before + more > (3 / 4) * NODE_MAX) return
  if (left.isLeaf && right.isLeaf) left.items.push(...right.items)
  else if (!left.isLeaf && !right.isLeaf) {
    left.sums.set(right.sums.subarray(0, more * LIMBS), before * LIMBS)
    left.counts.set(right.counts.subarray(0, more), before)
    left.children.push(...right.children)
    // The first bound was unused and is needed now.
    left.bounds.push(bound, ...right.bounds.slice(1))
  }
  const { sum, count } = totalOf(left)
  inner.sums.set(sum, (index - 1) * LIMBS)
  inner.counts[index - 1] = count
  dropChild(inner, index)
}

export function* walk<T extends OrderedItem>(
  node: Node<T>,
  lower: ItemKey | undefined,
  upper: ItemKey | undefined,
): Generator<T> {
  if (node.isLeaf) {
    const from = lower === undefined ? 0 : lowerBound(node.items, lower)
    const to = upper === undefined ? node.items.length : lowerBound(node.items, upper)
    yield* node.items.slice(from, to)
    return
  }
  // Only the first and the last child can extend beyond the range.
  const from = lower === undefined ? 0 : childFor(node.bounds, lower)
  const to = upper === undefined ? node.children.length - 1 : childFor(node.bounds, upper)
  for (let i = from; i <= to; i++) {
    yield* walk(childAt(node, i), i === from ? lower : undefined, i === to ? upper : undefined)
  }
}
