/**
 * Counts for each slot the dimensions in which the sign of its vector differs from that of the query: the Hamming distance.
 *
 * The signs are a bit-sliced index (O'Neil and Quass, "Improved Query Performance with Variant Indexes", 1997), so one
 * instruction processes 128 slots. Each bitmap consists of groups of 16 bytes. Bit `j` of byte `i` stands for slot `16 j + i` of
 * the group.
 */
import {
  ADDENDS,
  BITMAP_BYTES,
  DIGITS,
  DIMENSIONS,
  DISTANCES,
  PASSES,
  POSITIVES,
  QUERY_VECTOR,
  SIGNS,
  VECTORS,
} from './layout'

const GROUP_SLOTS: u32 = 128
const EMPTY_BITMAP: u32 = SIGNS + DIMENSIONS * BITMAP_BYTES
const TWOS: u32 = DIGITS + BITMAP_BYTES
const FOURS: u32 = TWOS + BITMAP_BYTES

/** Copies the signs of the vectors in the slots from `start` to `end` to the bitmaps. */
export function indexSigns(start: u32, end: u32): void {
  for (let slot = start; slot < end; slot += 1) {
    const first = SIGNS + (slot / GROUP_SLOTS) * 16 + (slot % 16)
    const bit = (slot % GROUP_SLOTS) / 16
    let positives: u32 = 0
    for (let dimension: u32 = 0; dimension < DIMENSIONS; dimension += 1) {
      const sign = u32(isPositive(VECTORS + slot * DIMENSIONS + dimension))
      const at = first + dimension * BITMAP_BYTES
      store<u8>(at, (u32(load<u8>(at)) & ~(1 << bit)) | (sign << bit))
      positives += sign
    }
    store<u8>(POSITIVES + slot, positives)
  }
}

function isPositive(at: u32): bool {
  return i32(load<i8>(at)) > 0
}

/**
 * Writes the distance of each slot below `end`. Reads at most half of the bitmaps: those in which the query is positive, or all
 * others.
 *
 * Let the query have `q` positive dimensions and a slot `p`, and let the slot be set in `s` of the bitmaps that are read. The
 * distance is then `q + (p - 2 s)` in the first case, and `q - (p - 2 s)` in the second.
 */
export function measure(end: u32): void {
  const positives = listAddends(true)
  const readsPositive = positives <= DIMENSIONS / 2
  const count = readsPositive ? positives : listAddends(false)
  const bytes = ((end + GROUP_SLOTS - 1) / GROUP_SLOTS) * 16
  for (let digit: u32 = 0; digit < 8; digit += 1) memory.fill(DIGITS + digit * BITMAP_BYTES, 0, bytes)
  for (let first: u32 = 0; first < count; first += 8) addEight(ADDENDS + first * 4, bytes)
  transposeDigits(bytes)

  const ofQuery = i8x16.splat(<i8>positives)
  for (let slot: u32 = 0; slot < end; slot += 16) {
    const sums = v128.load(((slot % GROUP_SLOTS) / 16) * BITMAP_BYTES + (slot / GROUP_SLOTS) * 16, DIGITS)
    const rest = i8x16.sub(v128.load(slot, POSITIVES), i8x16.add(sums, sums))
    const distances = readsPositive ? i8x16.add(ofQuery, rest) : i8x16.sub(ofQuery, rest)
    v128.store(slot, v128.or(distances, v128.not(v128.load(slot, PASSES))), DISTANCES)
  }
}

/** Lists the bitmaps of the dimensions in which the query has this sign, followed by empty ones. Returns their number. */
function listAddends(positive: bool): u32 {
  let count: u32 = 0
  for (let dimension: u32 = 0; dimension < DIMENSIONS; dimension += 1) {
    store<u32>(ADDENDS + dimension * 4, EMPTY_BITMAP)
    if (isPositive(QUERY_VECTOR + dimension) !== positive) continue
    store<u32>(ADDENDS + count * 4, SIGNS + dimension * BITMAP_BYTES)
    count += 1
  }
  return count
}

/** Adds eight bitmaps to `DIGITS` with full adders (Harley and Seal, see H. Warren, "Hacker's Delight", section 5-1). */
function addEight(addends: u32, bytes: u32): void {
  const a = load<u32>(addends)
  const b = load<u32>(addends, 4)
  const c = load<u32>(addends, 8)
  const d = load<u32>(addends, 12)
  const e = load<u32>(addends, 16)
  const f = load<u32>(addends, 20)
  const g = load<u32>(addends, 24)
  const h = load<u32>(addends, 28)
  for (let at: u32 = 0; at < bytes; at += 16) {
    let ones = v128.load(at, DIGITS)
    let twos = v128.load(at, TWOS)
    let x = v128.load(a + at)
    let y = v128.load(b + at)
    let twosA = carry(x, y, ones)
    ones = sum(x, y, ones)
    x = v128.load(c + at)
    y = v128.load(d + at)
    let twosB = carry(x, y, ones)
    ones = sum(x, y, ones)
    const foursA = carry(twosA, twosB, twos)
    twos = sum(twosA, twosB, twos)
    x = v128.load(e + at)
    y = v128.load(f + at)
    twosA = carry(x, y, ones)
    ones = sum(x, y, ones)
    x = v128.load(g + at)
    y = v128.load(h + at)
    twosB = carry(x, y, ones)
    const foursB = carry(twosA, twosB, twos)
    const fours = v128.load(at, FOURS)
    v128.store(at, sum(x, y, ones), DIGITS)
    v128.store(at, sum(twosA, twosB, twos), TWOS)
    v128.store(at, sum(foursA, foursB, fours), FOURS)
    const eights = carry(foursA, foursB, fours)
    addToDigit(at, 6, addToDigit(at, 5, addToDigit(at, 4, addToDigit(at, 3, eights))))
  }
}

/** Adds three bits in each place. */
function sum(a: v128, b: v128, c: v128): v128 {
  return v128.xor(v128.xor(a, b), c)
}

function carry(a: v128, b: v128, c: v128): v128 {
  return v128.or(v128.and(a, b), v128.and(v128.xor(a, b), c))
}

/** Half adder. Returns the carry. */
function addToDigit(at: u32, digit: u32, bits: v128): v128 {
  const place = DIGITS + digit * BITMAP_BYTES + at
  const before = v128.load(place)
  v128.store(place, v128.xor(bits, before))
  return v128.and(bits, before)
}

/**
 * Turns the digits into bytes: afterwards, bitmap `j` has the sums of the slots for which bit `j` stood. The eight bytes at
 * each position are a matrix of 8 by 8 bits, which is transposed by exchanging blocks ("Hacker's Delight", section 7-3).
 */
function transposeDigits(bytes: u32): void {
  exchangeBlocks(4, 0x0f, bytes)
  exchangeBlocks(2, 0x33, bytes)
  exchangeBlocks(1, 0x55, bytes)
}

function exchangeBlocks(size: u32, lowBits: i8, bytes: u32): void {
  const mask = i8x16.splat(lowBits)
  for (let digit: u32 = 0; digit < 8; digit += 1) {
    if ((digit & size) !== 0) continue
    const first = DIGITS + digit * BITMAP_BYTES
    for (let at = first; at < first + bytes; at += 16) {
      const upper = v128.load(at)
      const lower = v128.load(at + size * BITMAP_BYTES)
      const changes = v128.and(v128.xor(i16x8.shr_u(upper, size), lower), mask)
      v128.store(at, v128.xor(upper, i16x8.shl(changes, size)))
      v128.store(at + size * BITMAP_BYTES, v128.xor(lower, changes))
    }
  }
}
