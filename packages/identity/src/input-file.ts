/** Reads files that users provide. Every error names the file. */
import { closeSync, openSync, readSync } from 'node:fs'
import { fromSavedUtf8 } from '@rollcall/protocol'

/** Ten times the largest real file: a bundle of certificates, or 1,000 tokens with notes. */
const FILE_MIB_MAX = 4
const CHUNK_BYTES = 64 * 1024

/**
 * Reads a file, a pipe or a device. Stops at the limit, because only files have a known size.
 * @throws Error if the path is a directory or the content is too large, or another file system error.
 */
export const readInputFile = (path: string): Buffer => {
  const file = openSync(path, 'r')
  try {
    const chunk = Buffer.alloc(CHUNK_BYTES)
    const parts: Buffer[] = []
    for (let size = 0; size <= FILE_MIB_MAX * 2 ** 20; ) {
      const length = readSync(file, chunk)
      if (length === 0) return Buffer.concat(parts)
      parts.push(Buffer.from(chunk.subarray(0, length)))
      size += length
    }
    throw new Error(`${path} is larger than ${FILE_MIB_MAX} MiB; check that it is the right file`)
  } catch (error) {
    // Docker creates a directory for a mounted file that is missing. Node's message does not contain the path.
    if (error instanceof Error && 'code' in error && error.code === 'EISDIR')
      throw new Error(`${path} is a directory; expected a file`, { cause: error })
    throw error
  } finally {
    closeSync(file)
  }
}

/** Reads a text like `decodeText`. @throws Error like `readInputFile`, and for another encoding. */
export const readTextFile = (path: string): string => {
  const text = decodeText(readInputFile(path))
  if (text === undefined) throw encodingError(path)
  return text
}

export const encodingError = (path: string): Error =>
  new Error(`${path} is not UTF-8 text; save it with the encoding UTF-8`)

/**
 * Decodes UTF-8, or UTF-16 as PowerShell writes it. The result has no byte order mark, and its lines end with \n.
 * Returns undefined for other encodings and for a mix of both.
 */
export const decodeText = (bytes: Uint8Array): string | undefined => {
  const text = fromUtf16(bytes) ?? fromSavedUtf8(bytes)
  return text === undefined || text.includes('\0') ? undefined : withLineFeeds(text)
}

/** Like `decodeText`, but invalid bytes become U+FFFD. For formats in which comments may have any encoding. */
export const decodeLossyText = (bytes: Uint8Array): string =>
  decodeText(bytes) ?? withLineFeeds(new TextDecoder().decode(bytes))

const withLineFeeds = (text: string): string => text.replace(/\r\n?/g, '\n')

/** Without a byte order mark, the zero byte of the first character shows the order. */
const fromUtf16 = (bytes: Uint8Array): string | undefined => {
  const [first, second] = bytes
  const isLittle = (first === 0xff && second === 0xfe) || second === 0
  const isBig = (first === 0xfe && second === 0xff) || first === 0
  if (isLittle === isBig || bytes.length % 2 !== 0) return undefined
  const units = Buffer.from(bytes)
  return (isBig ? units.swap16() : units).toString('utf16le').replace(/^\uFEFF/, '')
}
