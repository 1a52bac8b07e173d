/** Reads a big-endian number of 32 bits. Creating a DataView for one number takes much longer. */
export const uint32At = (bytes: Uint8Array, at: number): number => {
  let value = 0
  for (let i = at; i < at + 4; i++) value = value * 256 + (bytes[i] ?? 0)
  return value
}
