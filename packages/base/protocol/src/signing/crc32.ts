interface NodeZlib {
  readonly crc32: (data: Uint8Array) => number
}

/** Reaches node:zlib without an import, which browsers could not resolve. */
const zlib = (
  globalThis as { readonly process?: { readonly getBuiltinModule?: (name: string) => NodeZlib } }
).process?.getBuiltinModule?.('zlib')

/** CRC-32 (RFC 1952 §8), which finds damaged bytes but not deliberate changes. Only for Node.js. */
export const crc32 = (bytes: Uint8Array): number => {
  if (zlib === undefined) throw new Error('CRC-32 needs node:zlib')
  return zlib.crc32(bytes)
}
