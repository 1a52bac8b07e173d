/** Writes the deterministic CBOR that `codec.ts` reads. A registration is encoded a dozen times, in rows, hashes and gossip. */
import { encode as encodeAnything } from 'cborg'
import { sha256 } from '../signing/sha256.ts'
import { utf8 } from '../text/text.ts'

export type Encodable = null | number | string | Uint8Array | readonly Encodable[]

/** Major types of RFC 8949 §3.1. Readers reject maps, tags, floats and negative integers. */
export const MAJOR = { uint: 0, bytes: 2, text: 3, array: 4 } as const
export const NULL = 0xf6
/** From this value on, the low bits of a head give the number of bytes that follow (RFC 8949 §3). */
export const FOLLOWING_BYTES = 24

const HEAD_BYTES_MAX = 9
/** Longer texts are converted faster by the engine. */
const SHORT_TEXT_CHARS = 128

/** Reused, because allocating the parts of a message takes longer than writing them. */
const scratch = new Uint8Array(16 * 1024)
let out = scratch
let end = 0

/** Returns a view that the next encoding overwrites. */
const encodeInPlace = (value: Encodable): Uint8Array => {
  end = 0
  write(value)
  const bytes = out.subarray(0, end)
  out = scratch
  return bytes
}

export const encode = (value: Encodable): Uint8Array => encodeInPlace(value).slice()

/** Returns the SHA-256 hash of the encoding. Allocating its bytes would take as long as hashing them. */
export const hashEncoded = (value: Encodable): Uint8Array => sha256(encodeInPlace(value))

const write = (value: Encodable): void => {
  if (typeof value === 'string') writeText(value)
  else if (typeof value === 'number' && Number.isSafeInteger(value) && value >= 0) writeHead(MAJOR.uint, value)
  else if (value instanceof Uint8Array) {
    writeHead(MAJOR.bytes, value.length)
    append(value)
  } else if (Array.isArray(value)) {
    writeHead(MAJOR.array, value.length)
    for (const item of value) write(item)
  } else if (value === null) {
    reserve(1)
    out[end++] = NULL
  } else append(encodeAnything(value))
}

const writeText = (text: string): void => {
  const start = end
  if (text.length <= SHORT_TEXT_CHARS) {
    writeHead(MAJOR.text, text.length)
    reserve(text.length)
    let bits = 0
    for (let at = 0; at < text.length; at++) {
      const code = text.charCodeAt(at)
      bits |= code
      out[end++] = code
    }
    if (bits < 0x80) return
  }
  end = start
  const bytes = utf8(text)
  writeHead(MAJOR.text, bytes.length)
  append(bytes)
}

const writeHead = (major: number, value: number): void => {
  reserve(HEAD_BYTES_MAX)
  if (value < FOLLOWING_BYTES) {
    out[end++] = (major << 5) | value
    return
  }
  const power = value < 2 ** 8 ? 0 : value < 2 ** 16 ? 1 : value < 2 ** 32 ? 2 : 3
  out[end++] = (major << 5) | (FOLLOWING_BYTES + power)
  const start = end
  end += 1 << power
  for (let at = end - 1, rest = value; at >= start; at--, rest = Math.floor(rest / 256)) out[at] = rest & 0xff
}

const append = (bytes: Uint8Array): void => {
  reserve(bytes.length)
  out.set(bytes, end)
  end += bytes.length
}

const reserve = (bytes: number): void => {
  if (end + bytes <= out.length) return
  const larger = new Uint8Array(2 * (end + bytes))
  larger.set(out.subarray(0, end))
  out = larger
}
