/**
 * Stores the search index in a file between two runs of a node. The file can be deleted at any time: the next start then
 * builds the index from the entities.
 *
 * It consists of blocks, each after its length and checksum: first the sample, then the parts, then `END`. Without
 * the checksum, a single wrong bit on the disk would change search results for good, because each stop saves them again.
 */

import { type FileHandle, open } from 'node:fs/promises'
import { isDeepStrictEqual } from 'node:util'
import { deserialize, serialize } from 'node:v8'
import { crc32 } from 'node:zlib'
import { writeSecretFile } from '@rollcall/identity/node'
import type { SavedIndex, SavedIndexPart } from '@rollcall/runtime'

type Sample = Parameters<SavedIndex['read']>[0]

/** Length and checksum. */
const HEAD_BYTES = 8
/** Bytes per read. */
const BUFFER_BYTES = 4 * 2 ** 20
const BLOCK_BYTES_MAX = 256 * 2 ** 20
/** Not an empty block, because a part of the file that was overwritten with zeros reads as one. */
const END = 'end'

export class IndexFile implements SavedIndex {
  readonly #path: string

  constructor(path: string) {
    this.#path = path
  }

  async *read(sample: Sample): AsyncGenerator<SavedIndexPart> {
    await using file = await openIfPresent(this.#path)
    if (file === undefined) return
    const blocks = new BlockReader(file)
    const next = async () => deserialize(await blocks.next())
    // Equal strings can have different bytes here.
    if (!isDeepStrictEqual(await next(), sample)) return
    for (let part = await next(); part !== END; part = await next()) yield part
  }

  async write(sample: Sample, parts: Iterable<SavedIndexPart>): Promise<void> {
    await writeSecretFile(this.#path, blocksOf(sample, parts), { overwrite: true, isOnlyWriter: true })
  }
}

const openIfPresent = async (path: string): Promise<FileHandle | undefined> => {
  try {
    return await open(path)
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return undefined
    throw error
  }
}

function* blocksOf(sample: Sample, parts: Iterable<SavedIndexPart>): Generator<Buffer> {
  yield* framed(serialize(sample))
  for (const part of parts) yield* framed(serialize(part))
  yield* framed(serialize(END))
}

const framed = (block: Buffer): readonly Buffer[] => {
  const head = Buffer.alloc(HEAD_BYTES)
  head.writeUInt32LE(block.length)
  head.writeUInt32LE(crc32(block), 4)
  return [head, block]
}

/**
 * Reads many blocks at a time into one buffer. If each block had its own, a node with a million entities would need 35 s instead of 26
 * to restore the index, because V8 collects garbage when buffers are created.
 */
class BlockReader {
  readonly #file: FileHandle
  #buffer = Buffer.alloc(BUFFER_BYTES)
  /** Range of the buffer that was read but not returned yet. */
  #start = 0
  #end = 0

  constructor(file: FileHandle) {
    this.#file = file
  }

  /** Returns the content of the next block, valid until the next call. */
  async next(): Promise<Buffer> {
    const head = await this.#take(HEAD_BYTES)
    const [length, checksum] = [head.readUInt32LE(), head.readUInt32LE(4)]
    if (length > BLOCK_BYTES_MAX) throw new Error(`a block of ${length} bytes is too large`)
    const block = await this.#take(length)
    if (crc32(block) !== checksum) throw new Error('a block does not match its checksum')
    return block
  }

  async #take(length: number): Promise<Buffer> {
    if (this.#end - this.#start < length) await this.#fill(length)
    const start = this.#start
    this.#start += length
    return this.#buffer.subarray(start, this.#start)
  }

  /** Moves the rest to the beginning of the buffer and reads at least until it has this length. */
  async #fill(length: number): Promise<void> {
    const rest = this.#buffer.subarray(this.#start, this.#end)
    if (length > this.#buffer.length) this.#buffer = Buffer.alloc(length)
    this.#buffer.set(rest)
    this.#start = 0
    this.#end = rest.length
    while (this.#end < length) {
      const { bytesRead } = await this.#file.read(this.#buffer, this.#end, this.#buffer.length - this.#end)
      if (bytesRead === 0) throw new Error('the file is incomplete')
      this.#end += bytesRead
    }
  }
}
