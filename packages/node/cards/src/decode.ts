/** Turns the body of a response into text. Some servers compress it although the request asks them not to. */
import { promisify } from 'node:util'
import { brotliDecompress, unzip } from 'node:zlib'
import { encodingOf } from '@rollcall/http'
import { foldText, fromSavedUtf8, ok, quoteText, type Result } from '@rollcall/protocol'
import { tooLarge, unavailable } from './failures.ts'

type Decompress = (bytes: Buffer, options: { readonly maxOutputLength: number }) => Promise<Buffer>

const unchanged: Decompress = async (bytes) => bytes
const DECOMPRESS: ReadonlyMap<string, Decompress> = new Map([
  ['', unchanged],
  ['identity', unchanged],
  ['gzip', promisify(unzip)],
  ['x-gzip', promisify(unzip)],
  ['deflate', promisify(unzip)],
  ['br', promisify(brotliDecompress)],
])

/** Stops to decompress at `bytesMax`. */
export const decodeBody = async (
  body: Buffer,
  { host, encoding, bytesMax }: { readonly host: string; readonly encoding: string; readonly bytesMax: number },
): Promise<Result<string>> => {
  // An unknown encoding may be a character set, which some servers name in this header.
  const decompress = DECOMPRESS.get(foldText(encoding))
  try {
    const bytes = await (decompress ?? unchanged)(body, { maxOutputLength: bytesMax })
    const text = fromSavedUtf8(bytes)
    if (text !== undefined) return ok(text)
    const what = decompress ? encodingOf(bytes) : `the unsupported Content-Encoding ${quoteText(encoding)}`
    return unavailable('not_json', `${host} returned ${what}`)
  } catch (error) {
    if (error instanceof RangeError) return tooLarge(host, bytesMax)
    return unavailable('not_json', `${host} returned invalid ${encoding} data`)
  }
}
