/**
 * Multiplies one vector with many, in AssemblyScript. JavaScript has no instructions for 16 numbers at once, and would take longer
 * for this than the model takes for the query.
 *
 * `npm run docs` compiles this file to `src/process/kernel-code.ts`.
 */

/** The memory holds the query, then `count` rows, and then their products. `width`, the bytes of a row, is a multiple of 16. */
export function multiply(width: u32, count: u32): void {
  for (let row: u32 = 0; row < count; row += 1) {
    let sum = i32x4.splat(0)
    for (let at: u32 = 0; at < width; at += 16) {
      const from = (row + 1) * width + at
      sum = i32x4.add(sum, i32x4.dot_i16x8_s(v128.load_ext<i8>(at), v128.load_ext<i8>(from)))
      sum = i32x4.add(sum, i32x4.dot_i16x8_s(v128.load_ext<i8>(at + 8), v128.load_ext<i8>(from + 8)))
    }
    const low = i32x4.extract_lane(sum, 0) + i32x4.extract_lane(sum, 1)
    store<i32>((count + 1) * width + row * 4, low + i32x4.extract_lane(sum, 2) + i32x4.extract_lane(sum, 3))
  }
}
