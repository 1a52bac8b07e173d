/** Reads a big-endian number of 32 bits without the cost of creating a DataView. Bytes beyond the end count as 0. */
export const uint32At = (bytes: Uint8Array, at: number): number => {
  let value = 0
  for (let i = at; i < at + 4; i++) value = value * 256 + (bytes[i] ?? 0)
  return value
}
