import { hexToBytes } from '@noble/hashes/utils.js'
import { base64urlnopad } from '@scure/base'

// Available in browsers and Node.js. Declared here because a "lib" with them would also allow clocks and sockets.
declare const TextEncoder: new () => { encode(text: string): Uint8Array }
declare const TextDecoder: new (
  label: 'utf-8',
  options: { fatal: true; ignoreBOM: true },
) => {
  decode(bytes: Uint8Array): string
}

const encoder = new TextEncoder()
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/** Engines allocate longer arrays outside of their heap, as the encoder does for all. That takes longer than a loop. */
const IN_HEAP_BYTES_MAX = 64

export const utf8 = (text: string): Uint8Array => {
  if (text.length > IN_HEAP_BYTES_MAX) return encoder.encode(text)
  const bytes = new Uint8Array(text.length)
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at)
    if (code > 0x7f) return encoder.encode(text)
    bytes[at] = code
  }
  return bytes
}

/** Decodes UTF-8. Returns undefined if the bytes are not valid UTF-8. */
export const fromUtf8 = (bytes: Uint8Array): string | undefined => {
  try {
    return decoder.decode(bytes)
  } catch {
    return undefined
  }
}

/** Returns a copy. Engines store a part of a text as a reference, which keeps all of the text in memory. */
export const copyOf = <T extends string>(text: T): T => (fromUtf8(utf8(text)) ?? text) as T

/** Decodes a UTF-8 text from a file or a web server. Removes the byte order mark that some editors write. */
export const fromSavedUtf8 = (bytes: Uint8Array): string | undefined => fromUtf8(bytes)?.replace(/^\uFEFF/, '')

/** Reused for hashes, keys and signatures. A new array would take longer than encoding: the decoder moves it out of the heap. */
const shortDigits = new Uint8Array(128)

const digitsFor = (length: number): Uint8Array =>
  length <= shortDigits.length ? shortDigits.subarray(0, length) : new Uint8Array(length)

const DIGITS = encoder.encode('0123456789abcdef')

/** Encodes as hexadecimal. A string that grows digit by digit would take eight times the memory until someone flattens it. */
export const base16 = (bytes: Uint8Array): string => {
  const digits = digitsFor(2 * bytes.length)
  for (let i = 0; i < digits.length; i += 2) {
    const byte = bytes[i >> 1] as number
    digits[i] = DIGITS[byte >> 4] as number
    digits[i + 1] = DIGITS[byte & 15] as number
  }
  return decoder.decode(digits)
}

/** Decodes hexadecimal. Throws on invalid input, so use it only for validated text. */
export const fromBase16: (text: string) => Uint8Array = hexToBytes

const BASE64_DIGITS = encoder.encode('ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/')
const PADDING = 61
/** The value of each digit by its code; -1 for other characters. */
const BASE64_VALUES = Int8Array.from({ length: 128 }, (_, code) => BASE64_DIGITS.indexOf(code))

/** Encodes as standard base64 with padding. The library takes six times as long, and a page of search results has 40 such texts. */
export const base64 = (bytes: Uint8Array): string => {
  const { length } = bytes
  const digits = digitsFor(4 * Math.ceil(length / 3))
  for (let i = 0, at = 0; i < length; i += 3, at += 4) {
    const bits = ((bytes[i] as number) << 16) | ((bytes[i + 1] ?? 0) << 8) | (bytes[i + 2] ?? 0)
    digits[at] = BASE64_DIGITS[bits >> 18] as number
    digits[at + 1] = BASE64_DIGITS[(bits >> 12) & 63] as number
    digits[at + 2] = i + 1 < length ? (BASE64_DIGITS[(bits >> 6) & 63] as number) : PADDING
    digits[at + 3] = i + 2 < length ? (BASE64_DIGITS[bits & 63] as number) : PADDING
  }
  return decoder.decode(digits)
}

/** Encodes as URL-safe base64 without padding. */
export const base64Url = (bytes: Uint8Array): string => base64urlnopad.encode(bytes)

/** Decodes canonical, padded base64. Returns undefined for anything else. Each heartbeat has such a text. */
export const fromBase64 = (text: string): Uint8Array | undefined => {
  if (text.length % 4 !== 0) return undefined
  const end = text.length - (text.endsWith('==') ? 2 : Number(text.endsWith('=')))
  const bytes = new Uint8Array(Math.floor((3 * end) / 4))
  let bits = 0
  let count = 0
  for (let at = 0, to = 0; at < end; at++) {
    const value = BASE64_VALUES[text.charCodeAt(at)] ?? -1
    if (value < 0) return undefined
    bits = (bits << 6) | value
    count += 6
    if (count < 8) continue
    count -= 8
    bytes[to++] = bits >> count
    bits &= (1 << count) - 1
  }
  return bits === 0 ? bytes : undefined
}
