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

export const base16 = (bytes: Uint8Array): string => bytes.toHex()

/** Decodes hexadecimal. Throws on invalid input, so use it only for validated text. */
export const fromBase16 = (text: string): Uint8Array => Uint8Array.fromHex(text)

/** Encodes as standard base64 with padding. */
export const base64 = (bytes: Uint8Array): string => bytes.toBase64()

/** Encodes as URL-safe base64 without padding. */
export const base64Url = (bytes: Uint8Array): string => bytes.toBase64({ alphabet: 'base64url', omitPadding: true })

/** Decodes canonical, padded base64. Returns undefined for anything else, so that a signature has only one text. */
export const fromBase64 = (text: string): Uint8Array | undefined => {
  try {
    const bytes = Uint8Array.fromBase64(text, { lastChunkHandling: 'strict' })
    // Even the strict mode skips white space.
    return text.length === 4 * Math.ceil(bytes.length / 3) ? bytes : undefined
  } catch {
    return undefined
  }
}
