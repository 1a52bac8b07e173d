/**
 * The loops of a search that visit every document of a shard, in AssemblyScript, compiled to WebAssembly with 128-bit vector
 * instructions. Each shard has its own instance, whose memory holds the columns that these loops read.
 *
 * `npm run docs` compiles this file to `src/kernel-code.ts`.
 */
import {
  DIMENSIONS,
  DISTANCES,
  FLAGS,
  FOUND,
  MARKS,
  PASSES,
  POSTINGS,
  QUERY_VECTOR,
  REGISTERED_AT,
  SIMILARITIES,
  STANDINGS,
  SUMS,
  VECTORS,
} from './layout'

export * from './layout'
export { indexSigns, measure } from './signs'

const FIELD_BITS: u32 = 5

/** Number of slots that matched in the last call of `findMatches` or `findNewest`. */
export let matched: u32 = 0

// Loops read 16 slots at a time, up to the next multiple of 16. Slots behind the last document have no flags, so none passes.

/** Writes which slots below `end` pass the flags of the filter. */
export function filter(end: u32, mask: u32, wanted: u32): void {
  const masks = i8x16.splat(<i8>mask)
  const wanteds = i8x16.splat(<i8>wanted)
  for (let slot: u32 = 0; slot < end; slot += 16) {
    const flags = v128.load(FLAGS + slot)
    v128.store(PASSES + slot, i8x16.eq(v128.and(flags, masks), wanteds))
  }
}

/** Marks the slots of the first `count` postings. */
export function mark(count: u32): void {
  for (let i: u32 = 0; i < count; i += 1) store<u8>(MARKS + (load<u32>(POSTINGS + i * 4) >>> 16), 255)
}

/** Lets only marked slots pass the filter, and removes the marks. */
export function keepMarked(end: u32): void {
  for (let slot: u32 = 0; slot < end; slot += 16) {
    v128.store(PASSES + slot, v128.and(v128.load(PASSES + slot), v128.load(MARKS + slot)))
    v128.store(MARKS + slot, i8x16.splat(0))
  }
}

/** Returns the number of slots within the distance. */
export function countWithin(end: u32, distance: u32): u32 {
  const most = i8x16.splat(<i8>distance)
  let count: u32 = 0
  for (let slot: u32 = 0; slot < end; slot += 16) {
    count += popcnt(i8x16.bitmask(i8x16.le_u(v128.load(DISTANCES + slot), most)))
  }
  return count
}

/** Writes the slots within the distance to `FOUND`, and their similarities. Returns their number. */
export function compareWithin(end: u32, distance: u32): u32 {
  const most = i8x16.splat(<i8>distance)
  let count: u32 = 0
  for (let slot: u32 = 0; slot < end; slot += 16) {
    let bits = i8x16.bitmask(i8x16.le_u(v128.load(DISTANCES + slot), most))
    for (; bits !== 0; bits &= bits - 1) {
      const near = slot + ctz(bits)
      store<u32>(FOUND + count * 4, near)
      store<i32>(SIMILARITIES + count * 4, similarity(near))
      count += 1
    }
  }
  return count
}

/** Returns the dot product of the slot's vector with that of the query. */
export function similarity(slot: u32): i32 {
  const first = VECTORS + slot * DIMENSIONS
  let sum = i32x4.splat(0)
  for (let at: u32 = 0; at < DIMENSIONS; at += 16) {
    const own = v128.load(first + at)
    const other = v128.load(QUERY_VECTOR + at)
    sum = i32x4.add(sum, i32x4.extadd_pairwise_i16x8_s(i16x8.extmul_low_i8x16_s(own, other)))
    sum = i32x4.add(sum, i32x4.extadd_pairwise_i16x8_s(i16x8.extmul_high_i8x16_s(own, other)))
  }
  return (
    i32x4.extract_lane(sum, 0) + i32x4.extract_lane(sum, 1) + i32x4.extract_lane(sum, 2) + i32x4.extract_lane(sum, 3)
  )
}

/**
 * Adds a word to the sums of those of the first `count` postings that are in one of the fields: its weight times its impact. Common
 * words are in most documents, so it adds four at a time where their slots follow each other.
 */
export function addWord(count: u32, weight: u32, fields: u32): void {
  const end = POSTINGS + count * 4
  let at: u32 = POSTINGS
  for (; at + 16 <= end; at += 16) {
    const first = load<u32>(at) >>> 16
    if ((load<u32>(at + 12) >>> 16) - first === 3) addFour(at, first, weight, fields)
    else for (let i: u32 = 0; i < 16; i += 4) addOne(load<u32>(at + i), weight, fields)
  }
  for (; at < end; at += 4) addOne(load<u32>(at), weight, fields)
}

function addOne(posting: u32, weight: u32, fields: u32): void {
  if ((posting & fields) === 0) return
  const sum = SUMS + (posting >>> 16) * 4
  store<u32>(sum, load<u32>(sum) + weight * ((posting & 0xffff) >>> FIELD_BITS))
}

function addFour(at: u32, slot: u32, weight: u32, fields: u32): void {
  const postings = v128.load(at)
  const isOutside = i32x4.eq(v128.and(postings, i32x4.splat(fields)), i32x4.splat(0))
  const impacts = i32x4.shr_u(v128.and(postings, i32x4.splat(0xffff)), FIELD_BITS)
  const sums = SUMS + slot * 4
  v128.store(sums, i32x4.add(v128.load(sums), v128.andnot(i32x4.mul(impacts, i32x4.splat(weight)), isOutside)))
}

/** Returns the greatest sum of a slot that passes the filter. */
export function greatestSum(end: u32): u32 {
  let greatest = i32x4.splat(0)
  for (let slot: u32 = 0; slot < end; slot += 16) {
    if (!v128.any_true(i32x4.gt_u(greatestOf16(slot), greatest))) continue
    for (let i: u32 = slot; i < slot + 16; i += 4) {
      greatest = i32x4.max_u(greatest, v128.and(v128.load(SUMS + i * 4), wide(PASSES + i)))
    }
  }
  const low = max(i32x4.extract_lane(greatest, 0) as u32, i32x4.extract_lane(greatest, 1) as u32)
  return max(low, max(i32x4.extract_lane(greatest, 2) as u32, i32x4.extract_lane(greatest, 3) as u32))
}

/** Returns four maxima. Lane 0 covers `slot`, `slot + 4`, `slot + 8` and `slot + 12`, lane 1 the slots after these, and so on. */
function greatestOf16(slot: u32): v128 {
  const sums = SUMS + slot * 4
  return i32x4.max_u(
    i32x4.max_u(v128.load(sums), v128.load(sums + 16)),
    i32x4.max_u(v128.load(sums + 32), v128.load(sums + 48)),
  )
}

/** Returns four bytes as four numbers of 32 bits; 255 becomes -1. */
function wide(at: u32): v128 {
  return i32x4.extend_low_i16x8_s(i16x8.extend_low_i8x16_s(v128.load32_zero(at)))
}

/**
 * Counts in `matched` the slots from `start` to `end` that pass the filter, have a sum and lie beyond the distance. Writes those whose
 * product of sum and standing is at least `least` to `FOUND` and returns their number. A sum below `leastSum` cannot reach `least`.
 * `start` is a multiple of 16.
 */
export function findMatches(start: u32, end: u32, distance: i32, least: f32, leastSum: u32): u32 {
  const nearest = i8x16.splat(<i8>(distance + 1))
  const leasts = f32x4.splat(least)
  const leastSums = i32x4.splat(leastSum)
  let count: u32 = 0
  matched = 0
  for (let slot: u32 = start; slot < end; slot += 16) {
    const greatest = greatestOf16(slot)
    if (!v128.any_true(greatest)) continue
    const isFar = i8x16.ge_u(v128.load(DISTANCES + slot), nearest)
    const isMatch = v128.and(v128.and(hasSum(slot), v128.load(PASSES + slot)), isFar)
    matched += popcnt(i8x16.bitmask(isMatch))
    if (!v128.any_true(i32x4.ge_u(greatest, leastSums))) continue
    const isRanked = narrow(
      f32x4.ge(ranked(slot), leasts),
      f32x4.ge(ranked(slot + 4), leasts),
      f32x4.ge(ranked(slot + 8), leasts),
      f32x4.ge(ranked(slot + 12), leasts),
    )
    let bits = i8x16.bitmask(v128.and(isMatch, isRanked))
    for (; bits !== 0; bits &= bits - 1) {
      store<u32>(FOUND + count * 4, slot + ctz(bits))
      count += 1
    }
  }
  return count
}

/** Returns which of 16 slots have a sum. */
function hasSum(slot: u32): v128 {
  const zero = i32x4.splat(0)
  const sums = SUMS + slot * 4
  return narrow(
    i32x4.ne(v128.load(sums), zero),
    i32x4.ne(v128.load(sums + 16), zero),
    i32x4.ne(v128.load(sums + 32), zero),
    i32x4.ne(v128.load(sums + 48), zero),
  )
}

/** Returns the products of sum and standing of four slots. */
function ranked(slot: u32): v128 {
  const standings = i32x4.extend_low_i16x8_u(i16x8.extend_low_i8x16_u(v128.load32_zero(STANDINGS + slot)))
  return f32x4.mul(f32x4.convert_i32x4_u(v128.load(SUMS + slot * 4)), f32x4.convert_i32x4_u(standings))
}

/** Joins four comparisons of four numbers into one of 16 bytes. */
function narrow(a: v128, b: v128, c: v128, d: v128): v128 {
  return i8x16.narrow_i16x8_s(i16x8.narrow_i32x4_s(a, b), i16x8.narrow_i32x4_s(c, d))
}

let shownSum: u32 = u32.MAX_VALUE
let shownMs: f64 = Infinity

/** Sets the place behind which `findNewest` continues. Documents with a greater sum, or with this sum and a later time, were shown before. */
export function continueBehind(sum: u32, registeredMs: f64): void {
  shownSum = sum
  shownMs = registeredMs
}

/**
 * Counts in `matched` the slots from `start` to `end` that pass the filter and have the `wanted` of the flags in `mask`. Writes those
 * with at least this sum, and with this sum at least this registration time, to `FOUND` and returns their number. Leaves out those that
 * were shown before. `start` is a multiple of 16.
 */
export function findNewest(start: u32, end: u32, mask: u32, wanted: u32, leastSum: u32, leastMs: f64): u32 {
  const masks = i8x16.splat(<i8>mask)
  const wanteds = i8x16.splat(<i8>wanted)
  let count: u32 = 0
  matched = 0
  for (let first: u32 = start; first < end; first += 16) {
    const isWanted = i8x16.eq(v128.and(v128.load(FLAGS + first), masks), wanteds)
    let bits = i8x16.bitmask(v128.and(v128.load(PASSES + first), isWanted))
    matched += popcnt(bits)
    for (; bits !== 0; bits &= bits - 1) {
      const slot = first + ctz(bits)
      const sum = load<u32>(SUMS + slot * 4)
      if (sum < leastSum || sum > shownSum) continue
      const registeredMs = load<f64>(REGISTERED_AT + slot * 8)
      if ((sum === leastSum && registeredMs < leastMs) || (sum === shownSum && registeredMs > shownMs)) continue
      store<u32>(FOUND + count * 4, slot)
      count += 1
    }
  }
  return count
}

/** Sets the sums to 0. */
export function clearSums(end: u32): void {
  memory.fill(SUMS, 0, end * 4)
}
