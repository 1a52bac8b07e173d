/** Reads files that users provide. Every error names the file. */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs'
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js'

/** Ten times the largest real file: a bundle of certificates, or 1,000 tokens with notes. */
const FILE_MIB_MAX = 4
const CHUNK_BYTES = 64 * 1024

const tooLarge = (name: string, mibMax = FILE_MIB_MAX): Error =>
  new Error(`${name} is larger than ${mibMax} MiB; check that it is the right file`)

/**
 * Reads a file, a pipe or a device. Stops at the limit, because only files have a known size.
 * @throws Error if the path is a directory or the content is too large, or another file system error.
 */
export const readInputFile = (path: string, mibMax: number = FILE_MIB_MAX): Buffer => {
  const file = openSync(path, 'r')
  try {
    const bytesMax = mibMax * 2 ** 20
    const known = fstatSync(file).size
    if (known > bytesMax) throw tooLarge(path, mibMax)
    const parts: Buffer[] = []
    for (let size = 0; size <= bytesMax;) {
      const chunk = Buffer.allocUnsafe(Math.max(known - size, CHUNK_BYTES))
      const length = readSync(file, chunk)
      if (length === 0) return parts.length === 1 && parts[0] ? parts[0] : Buffer.concat(parts)
      parts.push(length === chunk.length ? chunk : Buffer.from(chunk.subarray(0, length)))
      size += length
    }
    throw tooLarge(path, mibMax)
  } catch (error) {
    // Docker creates a directory for a mounted file that is missing. Node's message does not contain the path.
    if (error instanceof Error && 'code' in error && error.code === 'EISDIR')
      throw new Error(`${path} is a directory; expected a file`, { cause: error })
    throw error
  } finally {
    closeSync(file)
  }
}

/** Like `readInputFile`, for standard input, which cannot be opened by a path on every system. */
export const readInputStream = async (stream: AsyncIterable<Buffer>, name: string): Promise<Buffer> => {
  const parts: Buffer[] = []
  let size = 0
  for await (const part of stream) {
    size += part.length
    if (size > FILE_MIB_MAX * 2 ** 20) throw tooLarge(name)
    parts.push(part)
  }
  return Buffer.concat(parts)
}

/** Reads a text like `decodeText`. @throws Error like `readInputFile`, and for another encoding. */
export const readTextFile = (path: string, mibMax?: number): string => {
  const text = decodeText(readInputFile(path, mibMax))
  if (text === undefined) throw encodingError(path)
  return text
}

export const encodingError = (path: string): Error =>
  new Error(`${path} is not UTF-8 text; save it with the encoding UTF-8`)

/**
 * Decodes UTF-8, or UTF-16 with a byte order mark, as PowerShell writes it. Lines of the result end with \n. Returns undefined
 * for anything else.
 * @param options.fatal false turns invalid bytes into U+FFFD, for formats whose comments may have any encoding.
 */
export const decodeText = (bytes: Uint8Array, options = { fatal: true }): string | undefined => {
  try {
    const text = new TextDecoder(getBOMEncoding(bytes) ?? 'utf-8', options).decode(bytes)
    return text.includes('\0') ? undefined : text.replace(/\r\n?/g, '\n')
  } catch {
    return undefined
  }
}
