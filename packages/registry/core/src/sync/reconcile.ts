/**
 * Range-based set reconciliation (S1; Meyer, "Range-Based Set Reconciliation", 2023). Two nodes find the differences
 * between their ordered sets by comparing fingerprints of ranges. Only ranges that differ are split.
 *
 * A message is a list of adjacent ranges that cover all keys, newest first. Each range has a fingerprint, a list of
 * items, or `skip` if nothing is left to compare. The requester controls the sync. The responder answers each message
 * from its current state and keeps no state between messages, so a sync can stop and restart at any time.
 *
 * If one side has few items in a differing range, the items of the responder are listed, immediately or on request. The
 * requester then knows the differences in both directions.
 *
 * The order is newest first because a changed entry differs at two positions, its new one and its old one. After the
 * new state has been transferred, the old position no longer differs. Old positions are scattered over the whole set.
 * This module is pure.
 */
import { equalBytes } from '@rollcall/protocol'
import type { ItemKey, ItemRange, OrderedItem } from './item-key.ts'
import type { Prefix } from './item-nodes.ts'
import { fingerprintBetween, type ItemSet, NOTHING_BEFORE } from './item-set.ts'

/** An item in a list: its key and the first bytes of its hash (S1a). */
export interface ListedItem extends ItemKey {
  readonly id: OrderedItem['id']
  /** First `HASH_PREFIX_BYTES` bytes of the item hash. */
  readonly hash: Uint8Array
}

export type RangeClaim =
  | { readonly kind: 'skip' }
  | { readonly kind: 'fingerprint'; readonly fingerprint: Uint8Array }
  /** In a response the items of the range, in ascending order. In a request the list is empty and asks for them. */
  | { readonly kind: 'list'; readonly items: readonly ListedItem[] }

/**
 * Claim about the keys from `lower` (inclusive, or unbounded if undefined) up to the previous range in the message.
 */
export interface Range {
  readonly lower: ItemKey | undefined
  readonly claim: RangeClaim
}

/** Differences found by the requester. An entity is in both lists if each side has a different state. */
export interface Differences {
  /** Listed by the responder, and missing or different on this node. */
  readonly theirs: readonly ListedItem[]
  /** On this node, and missing or different on the responder. */
  readonly ours: readonly OrderedItem[]
}

export interface ReconcileOptions {
  /**
   * Maximum number of items for which a range is listed instead of split. Larger values need fewer rounds and larger
   * messages.
   */
  readonly listMax: number
  /** Number of parts into which a differing range is split. */
  readonly branches: number
  /**
   * Maximum number of ranges and items per message. The remaining keys get one fingerprint and are compared in a later
   * round.
   */
  readonly messageMax: number
}

/** Values used by this implementation. Peers may use others. */
export const RECONCILE_DEFAULTS: ReconcileOptions = { listMax: 32, branches: 16, messageMax: 512 }
/**
 * Ranges and items processed before yielding. Each takes about 10 microseconds, and five times as long until the code
 * is optimized.
 */
const PAUSE_INTERVAL = 64
/** Maximum items per list in a response. Larger ranges are divided into several lists. */
const ANSWER_LIST_MAX = 256
export const HASH_PREFIX_BYTES = 8

/** Returns the position before all items of `timeMs` or later. */
export const momentKey = (timeMs: number): ItemKey => ({ timeMs, id: '' })

/** Returns the first message of a sync: the digest of the whole set. */
export const openingMessage = <T extends OrderedItem>(set: ItemSet<T>): Range[] => [
  { lower: undefined, claim: { kind: 'fingerprint', fingerprint: set.fingerprint() } },
]

export const listed = ({ timeMs, id, hash }: OrderedItem): ListedItem => ({
  timeMs,
  id,
  hash: hash.subarray(0, HASH_PREFIX_BYTES),
})

/**
 * A computation that can pause at each `yield`, so that no part takes more than a few milliseconds (S2). The set may
 * change during a pause. Each range is then compared with the set at that time, as if it were in a separate message.
 */
export type InPieces<T> = Generator<undefined, T, undefined>

/** Creates the response to a message. */
export function* answerMessage<T extends OrderedItem>(
  set: ItemSet<T>,
  message: readonly Range[],
  options: ReconcileOptions = RECONCILE_DEFAULTS,
): InPieces<Range[]> {
  const answer = new MessageBuilder(set, options)
  const mustPause = pacing()
  let measure = rangeMeasurer(set)
  for (const { range, claim } of boundedRanges(message)) {
    if (answer.isFull) break
    if (mustPause(answer.size)) measure = yield* pause(set)
    if (claim.kind === 'list') answer.list(measure(range))
    else if (claim.kind === 'skip') answer.skip(range)
    else answer.compare(measure(range), claim.fingerprint, (measured) => answer.list(measured))
  }
  return answer.finish()
}

/** Returns the differences between this set and the lists in a response. */
export function* differencesIn<T extends OrderedItem>(
  set: ItemSet<T>,
  message: readonly Range[],
): InPieces<Differences> {
  const found: { readonly theirs: ListedItem[]; readonly ours: OrderedItem[] } = { theirs: [], ours: [] }
  const mustPause = pacing()
  let items = 0
  for (const { range, claim } of boundedRanges(message)) {
    if (claim.kind !== 'list') continue
    if (mustPause(items)) yield
    collect(set, range, claim.items, found)
    items += claim.items.length
  }
  return found
}

/** Creates the next request, or returns undefined if nothing is left to compare. Listed ranges count as compared. */
export function* nextMessage<T extends OrderedItem>(
  set: ItemSet<T>,
  message: readonly Range[],
  options: ReconcileOptions = RECONCILE_DEFAULTS,
): InPieces<Range[] | undefined> {
  const next = new MessageBuilder(set, options)
  const mustPause = pacing()
  let measure = rangeMeasurer(set)
  for (const { range, claim } of boundedRanges(message)) {
    // The remaining ranges are covered by the last fingerprint of the next message and compared later.
    if (next.isFull) break
    if (mustPause(next.size)) measure = yield* pause(set)
    if (claim.kind === 'fingerprint') next.compare(measure(range), claim.fingerprint, () => next.askFor(range))
    else next.skip(range)
  }
  const open = next.finish()
  return open.every(({ claim }) => claim.kind === 'skip') ? undefined : open
}

/** Creates a message with the same ranges and current fingerprints. */
export function* renewed<T extends OrderedItem>(set: ItemSet<T>, message: readonly Range[]): InPieces<Range[]> {
  const ranges: Range[] = []
  const mustPause = pacing()
  let measure = rangeMeasurer(set)
  for (const { range, claim } of boundedRanges(message)) {
    if (mustPause(0)) measure = yield* pause(set)
    if (claim.kind !== 'fingerprint') ranges.push({ lower: range.lower, claim })
    else {
      const { from, to } = measure(range)
      ranges.push({ lower: range.lower, claim: { kind: 'fingerprint', fingerprint: fingerprintBetween(from, to) } })
    }
  }
  return ranges
}

/** Returns a function that decides before each range whether to pause. `size` is the size of the output so far. */
const pacing = (): ((size: number) => boolean) => {
  let ranges = 0
  let pausedAt = 0
  return (size) => {
    ranges++
    if (ranges + size - pausedAt <= PAUSE_INTERVAL) return false
    ranges = 1
    pausedAt = size
    return true
  }
}

/** Yields the ranges of a message with both bounds. */
function* boundedRanges(
  message: readonly Range[],
): Generator<{ readonly range: ItemRange; readonly claim: RangeClaim }> {
  let upper: ItemKey | undefined
  for (const { lower, claim } of message) {
    yield { range: { lower, upper }, claim }
    if (lower === undefined) return
    upper = lower
  }
}

/** Pauses and discards cached positions, which may be outdated afterwards. */
function* pause<T extends OrderedItem>(set: ItemSet<T>): InPieces<(range: ItemRange) => MeasuredRange> {
  yield
  return rangeMeasurer(set)
}

/** A range with count and hash sum of the items before each bound. */
interface MeasuredRange extends ItemRange {
  readonly from: Prefix
  readonly to: Prefix
}

/**
 * Returns a function that looks up the bounds of ranges in a set that does not change. Adjacent ranges share a bound,
 * which is looked up only once.
 */
const rangeMeasurer = <T extends OrderedItem>(set: ItemSet<T>): ((range: ItemRange) => MeasuredRange) => {
  let known: { readonly key: ItemKey | undefined; readonly before: Prefix } | undefined
  return (range) => {
    const to = known !== undefined && known.key === range.upper ? known.before : set.before(range.upper)
    const from = range.lower === undefined ? NOTHING_BEFORE : set.before(range.lower)
    known = { key: range.lower, before: from }
    return { ...range, from, to }
  }
}

const collect = (
  set: ItemSet<OrderedItem>,
  range: ItemRange,
  items: readonly ListedItem[],
  found: { readonly theirs: ListedItem[]; readonly ours: OrderedItem[] },
): void => {
  const there = new Map(items.map((item) => [item.id, item]))
  for (const mine of set.range(range)) {
    const other = there.get(mine.id)
    if (other !== undefined && isSameItem(mine, other)) there.delete(mine.id)
    else found.ours.push(mine)
  }
  found.theirs.push(...there.values())
}

/** Compares two versions of an entry by the part of their hashes that lists contain. */
export const isSameItem = (a: Pick<ListedItem, 'hash'>, b: Pick<ListedItem, 'hash'>): boolean =>
  equalBytes(a.hash.subarray(0, HASH_PREFIX_BYTES), b.hash.subarray(0, HASH_PREFIX_BYTES))

class MessageBuilder<T extends OrderedItem> {
  readonly #set: ItemSet<T>
  readonly #options: ReconcileOptions
  readonly #ranges: Range[] = []
  #size = 0

  /** Number of ranges and items in the message. */
  get size(): number {
    return this.#size
  }

  constructor(set: ItemSet<T>, options: ReconcileOptions) {
    this.#set = set
    this.#options = options
  }

  get isFull(): boolean {
    return this.#size >= this.#options.messageMax
  }

  skip({ lower }: ItemRange): void {
    const last = this.#ranges.at(-1)
    // Joins adjacent skipped ranges.
    if (last?.claim.kind === 'skip') this.#ranges.pop()
    this.#ranges.push({ lower, claim: { kind: 'skip' } })
  }

  /** Skips a range with equal fingerprints. Otherwise splits it, or calls `onSmall` if it has few items. */
  compare(range: MeasuredRange, theirs: Uint8Array, onSmall: (range: MeasuredRange) => void): void {
    if (equalBytes(fingerprintBetween(range.from, range.to), theirs)) this.skip(range)
    else if (countOf(range) <= this.#options.listMax) onSmall(range)
    else this.#split(range)
  }

  askFor({ lower }: ItemRange): void {
    this.#push(lower, { kind: 'list', items: [] }, 1)
  }

  /**
   * Lists all items of a range, in several lists if necessary. This transfers everything that an empty node lacks.
   */
  list(range: MeasuredRange): void {
    let left = countOf(range)
    let { upper } = range
    while (left > ANSWER_LIST_MAX) {
      left -= ANSWER_LIST_MAX
      const part = { lower: this.#set.at(range.from.count + left), upper }
      this.#listWhole(part)
      upper = part.lower
      // The final fingerprint covers the rest of the range.
      if (this.isFull) return
    }
    this.#listWhole({ lower: range.lower, upper })
  }

  /** Returns the message. If it became full early, one fingerprint covers all remaining keys. */
  finish(): Range[] {
    const last = this.#ranges.at(-1)
    if (last?.lower !== undefined || last === undefined) {
      const fingerprint = fingerprintBetween(NOTHING_BEFORE, this.#set.before(last?.lower))
      this.#push(undefined, { kind: 'fingerprint', fingerprint }, 1)
    }
    return this.#ranges
  }

  /** Splits a range into parts with about the same number of items. */
  #split(range: MeasuredRange): void {
    const { branches } = this.#options
    let { to } = range
    for (let branch = branches - 1; branch >= 0; branch--) {
      const rank = range.from.count + Math.floor((countOf(range) * branch) / branches)
      const [lower, from] = branch === 0 ? [range.lower, range.from] : [this.#bound(rank), this.#set.first(rank)]
      this.#push(lower, { kind: 'fingerprint', fingerprint: fingerprintBetween(from, to) }, 1)
      to = from
    }
  }

  #listWhole(range: ItemRange): void {
    const items = Array.from(this.#set.range(range), listed)
    this.#push(range.lower, { kind: 'list', items }, 1 + items.length)
  }

  /** Returns the shortest key that separates the item at position `rank` from its predecessor. */
  #bound(rank: number): ItemKey | undefined {
    const next = this.#set.at(rank)
    const before = this.#set.at(rank - 1)
    if (next === undefined || before === undefined || before.timeMs === next.timeMs) return next
    return momentKey(next.timeMs)
  }

  #push(lower: ItemKey | undefined, claim: RangeClaim, size: number): void {
    this.#ranges.push({ lower, claim })
    this.#size += size
  }
}

const countOf = ({ from, to }: MeasuredRange): number => to.count - from.count
