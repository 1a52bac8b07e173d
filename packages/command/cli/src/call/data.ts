/** Reads the value of `--data`: a text, `@FILE`, or `-` for standard input. */
import { isUtf8 } from 'node:buffer'
import { open } from 'node:fs/promises'
import { Readable } from 'node:stream'
import { asOneLine, isJsonObject, jsonProblem } from '@rollcall/protocol'
import { type Terminal, UsageError } from '@rollcall/terminal'

export interface Data {
  readonly body: Buffer | Readable
  readonly headers: Readonly<Record<string, string>>
}

/** Larger data is streamed. Simple servers need its length first, which a pipe does not tell. */
const BUFFER_BYTES_MAX = 16 * 1024 * 1024
const BINARY = 'application/octet-stream'

export const readData = async (terminal: Terminal, given: string): Promise<Data> => {
  if (given === '-' || given === '@-') return fromStream(process.stdin)
  if (!given.startsWith('@')) return fromBuffer(Buffer.from(given))
  const path = terminal.path(given.slice(1), '--data')
  try {
    const file = await open(path)
    const { size } = await file.stat()
    if (size <= BUFFER_BYTES_MAX) return await fromStream(file.createReadStream())
    const type = path.endsWith('.json') ? 'application/json' : BINARY
    return { body: file.createReadStream(), headers: { 'content-type': type, 'content-length': String(size) } }
  } catch (error) {
    throw new UsageError(`cannot read the file of --data: ${error instanceof Error ? error.message : error}`)
  }
}

const fromBuffer = (body: Buffer): Data => {
  const text = isUtf8(body) && !body.includes(0) ? body.toString() : undefined
  const isJson = text !== undefined && jsonProblem(text) === undefined
  const type = isJson ? 'application/json' : text === undefined ? BINARY : 'text/plain; charset=utf-8'
  return { body, headers: { 'content-type': type } }
}

const fromStream = async (source: Readable): Promise<Data> => {
  const head: Buffer[] = []
  let bytes = 0
  for await (const chunk of source.iterator({ destroyOnReturn: false })) {
    head.push(chunk)
    bytes += chunk.length
    if (bytes > BUFFER_BYTES_MAX) break
  }
  if (bytes <= BUFFER_BYTES_MAX) return fromBuffer(Buffer.concat(head))
  source.unshift(Buffer.concat(head))
  return { body: source, headers: { 'content-type': BINARY } }
}

/** Returns the arguments of a tool as JSON text, with all digits of their numbers. @throws UsageError unless the data is a JSON object. */
export const argumentsIn = (data: Data | undefined): string => {
  if (data === undefined) return '{}'
  if (data.body instanceof Readable) {
    data.body.destroy()
    throw new UsageError(`the arguments of a tool may have ${BUFFER_BYTES_MAX / 2 ** 20} MiB`)
  }
  // Editors on Windows begin a file with a byte order mark, which the decoder removes.
  const text = new TextDecoder().decode(data.body)
  const problem = jsonProblem(text)
  const value: unknown = problem === undefined ? JSON.parse(text) : undefined
  if (isJsonObject(value)) return asOneLine(text).trim()
  throw new UsageError(
    `--data for a tool must be a JSON object, such as '{"city":"Oslo"}'${problem ? `: ${problem}` : ''}`,
  )
}
