/**
 * The file of word vectors. Little-endian: the number of pieces (32 bits), the bytes of their names (32 bits), the names in
 * UTF-8, one a line; a scale for each piece (32-bit float); its numbers (8 bits each).
 */
import { fromUtf8 } from '@rollcall/protocol'

interface Table {
  readonly pieces: readonly string[]
  /** By piece, then by dimension; all on one scale, so that sums are integers. */
  readonly numbers: Int16Array
}

const HEAD_BYTES = 8
const SCALE_BYTES = 4
const INT8_MAX = 127
const INT16_MAX = 32_767

export const readTable = (bytes: Uint8Array, dimensions: number): Table => {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  const [count, nameBytes] = bytes.length < HEAD_BYTES ? [0, 0] : [view.getUint32(0, true), view.getUint32(4, true)]
  const scalesStart = HEAD_BYTES + nameBytes
  const numbersStart = scalesStart + count * SCALE_BYTES
  const pieces = fromUtf8(bytes.subarray(HEAD_BYTES, scalesStart))?.split('\n')
  if (pieces?.length !== count || bytes.length !== numbersStart + count * dimensions) {
    throw new RangeError(`invalid table of word vectors: ${bytes.length} bytes for ${count} pieces`)
  }
  const scales = pieces.map((_, i) => view.getFloat32(scalesStart + i * SCALE_BYTES, true))
  const common = INT16_MAX / (INT8_MAX * scales.reduce((a, b) => Math.max(a, b), 0))
  const stored = new Int8Array(bytes.buffer, bytes.byteOffset + numbersStart, count * dimensions)
  const numbers = new Int16Array(stored.length)
  for (const [piece, scale] of scales.entries()) {
    scaleInto(numbers, stored, { from: piece * dimensions, to: (piece + 1) * dimensions, scale, common })
  }
  return { pieces, numbers }
}

/** Apart, so that V8 compiles it early. `Math.round` branches on each number, and takes three times as long. */
const scaleInto = (
  numbers: Int16Array,
  stored: Int8Array,
  { from, to, scale, common }: Readonly<Record<'from' | 'to' | 'scale' | 'common', number>>,
): void => {
  for (let at = from; at < to; at += 1) numbers[at] = Math.floor((stored[at] as number) * scale * common + 0.5)
}
