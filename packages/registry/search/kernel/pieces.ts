/**
 * Adds the vectors of word pieces, in AssemblyScript. The memory grows by the table of vectors, which starts at `TABLE`.
 *
 * `npm run docs` compiles this file to `src/kernel-code.ts`.
 */

const DIMENSIONS: u32 = 128
const PIECES_MAX: u32 = 1024

/** Numbers of the pieces to add. */
export const PIECES: u32 = 0
export const SUM: u32 = PIECES + PIECES_MAX * 4
/** One vector of 16-bit numbers for each piece. */
export const TABLE: u32 = SUM + DIMENSIONS * 4

/** Writes the sum of the first `count` pieces, a quarter of the dimensions at a time: their sums fit the registers. */
export function addPieces(count: u32): void {
  for (let dimension: u32 = 0; dimension < DIMENSIONS; dimension += 32) {
    let a = i32x4.splat(0)
    let b = i32x4.splat(0)
    let c = i32x4.splat(0)
    let d = i32x4.splat(0)
    let e = i32x4.splat(0)
    let f = i32x4.splat(0)
    let g = i32x4.splat(0)
    let h = i32x4.splat(0)
    for (let i: u32 = 0; i < count; i += 1) {
      const at = TABLE + (load<u32>(PIECES + i * 4) * DIMENSIONS + dimension) * 2
      a = i32x4.add(a, v128.load_ext<i16>(at))
      b = i32x4.add(b, v128.load_ext<i16>(at + 8))
      c = i32x4.add(c, v128.load_ext<i16>(at + 16))
      d = i32x4.add(d, v128.load_ext<i16>(at + 24))
      e = i32x4.add(e, v128.load_ext<i16>(at + 32))
      f = i32x4.add(f, v128.load_ext<i16>(at + 40))
      g = i32x4.add(g, v128.load_ext<i16>(at + 48))
      h = i32x4.add(h, v128.load_ext<i16>(at + 56))
    }
    const to = SUM + dimension * 4
    v128.store(to, a)
    v128.store(to + 16, b)
    v128.store(to + 32, c)
    v128.store(to + 48, d)
    v128.store(to + 64, e)
    v128.store(to + 80, f)
    v128.store(to + 96, g)
    v128.store(to + 112, h)
  }
}
