/**
 * Binary format of backups: one line with the format number of the store, then frames of kind (u8), length (u32,
 * big-endian) and content.
 *
 *     H  node id, time and software version, JSON          once, first
 *     K  private key of the node, 32 bytes                 at most once, second
 *     P  one row: table (u8), length of the key (u32), key, value
 *     E  SHA-256 of all bytes before this frame            once, last
 *
 * The hash detects truncated and modified files before a restore changes anything. It does not authenticate: anyone can
 * compute it, so store backups as securely as the node key.
 */
import { createHash, type Hash } from 'node:crypto'
import { type JsonObject, parseJsonObject } from '@rollcall/protocol'
import { VERSION as SOFTWARE } from '@rollcall/settings'
import { ALL_TABLES, type AnyTable, type RawRow, STORE_FORMAT } from '@rollcall/store-level'
import { BackupError } from './backup-error.ts'
import { ByteReader } from './byte-reader.ts'

export interface BackupHeader {
  readonly nodeId: string
  /** ISO time. */
  readonly madeAt: string
  /** Version of rollcall that wrote the backup. */
  readonly software: string
}

export type Pair = RawRow

export interface BackupContent {
  readonly header: BackupHeader
  /** Seed of the node key, if the backup includes it. */
  readonly key: Uint8Array | undefined
  readonly pairs: AsyncIterable<Pair>
  /** Number with which the store is marked. Default: the current format. */
  readonly mark?: number
}

export type BackupPart =
  | { readonly kind: 'header'; readonly header: BackupHeader }
  | { readonly kind: 'key'; readonly seed: Uint8Array }
  | { readonly kind: 'pair'; readonly pair: Pair }

const NAME = 'rollcall backup'
const LINE_BYTES_MAX = 64
/** Far larger than any row. A longer frame means that the file is damaged. */
const FRAME_BYTES_MAX = 16 * 1024 * 1024
const SEED_BYTES = 32
const HEAD_BYTES = 5
const CHUNK_BYTES = 64 * 1024

const KINDS = { header: 0x48, key: 0x4b, pair: 0x50, end: 0x45 } as const
const NAMES: ReadonlyMap<number, AnyTable> = new Map(
  Object.entries(ALL_TABLES).map(([name, id]) => [id, name as AnyTable]),
)

/** Creates the header of a new backup. */
export const backupHeader = (nodeId: string): BackupHeader => ({
  nodeId,
  madeAt: new Date().toISOString(),
  software: SOFTWARE,
})

/** Encodes a backup. Rows share chunks, because each chunk costs its reader a write. */
export async function* encodeBackup({
  header,
  key,
  pairs,
  mark = STORE_FORMAT,
}: BackupContent): AsyncGenerator<Uint8Array> {
  const hash = createHash('sha256')
  const hashed = (parts: readonly Uint8Array[]): Uint8Array => {
    const bytes = Buffer.concat(parts)
    hash.update(bytes)
    return bytes
  }
  const { nodeId, madeAt, software } = header
  yield hashed([
    Buffer.from(`${NAME} ${mark}\n`),
    frame(KINDS.header, Buffer.from(JSON.stringify({ node_id: nodeId, made_at: madeAt, software }))),
    ...(key === undefined ? [] : [frame(KINDS.key, key)]),
  ])
  const waiting: Uint8Array[] = []
  let waitingBytes = 0
  for await (const [table, rowKey, value] of pairs) {
    const row = frame(KINDS.pair, headOf(ALL_TABLES[table], rowKey.length), rowKey, value)
    waiting.push(row)
    waitingBytes += row.length
    if (waitingBytes < CHUNK_BYTES) continue
    yield hashed(waiting.splice(0))
    waitingBytes = 0
  }
  const rest = hashed(waiting)
  yield Buffer.concat([rest, frame(KINDS.end, hash.digest())])
}

const frame = (kind: number, ...parts: readonly Uint8Array[]): Uint8Array => {
  const length = parts.reduce((sum, part) => sum + part.length, 0)
  return Buffer.concat([headOf(kind, length), ...parts])
}

/** Frames and rows both begin with one byte and a length. */
const headOf = (first: number, length: number): Uint8Array => {
  const head = Buffer.allocUnsafe(HEAD_BYTES)
  head.writeUInt8(first)
  head.writeUInt32BE(length, 1)
  return head
}

const lengthIn = (head: Uint8Array): number => new DataView(head.buffer, head.byteOffset).getUint32(1)

/**
 * Decodes a backup. The content is verified only when the generator completes without an error. @throws BackupError
 * `damaged`, or `too_new`.
 */
export async function* decodeBackup(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<BackupPart> {
  const hash = createHash('sha256')
  const reader = new ByteReader(chunks)
  await readName(reader, hash)
  for (let count = 0; ; count++) {
    const head = await reader.exactly(HEAD_BYTES)
    if (head === undefined) throw damaged('the file is truncated')
    const kind = head[0]
    const length = lengthIn(head)
    if (length > FRAME_BYTES_MAX) throw damaged(`invalid frame length ${length}`)
    const bytes = await reader.exactly(length)
    if (bytes === undefined) throw damaged('the file is truncated')
    if (kind === KINDS.end) {
      if (!hash.digest().equals(bytes)) throw damaged('checksum mismatch')
      if (!(await reader.isAtEnd())) throw damaged('unexpected data after the end')
      return
    }
    hash.update(head).update(bytes)
    yield partOf(kind ?? 0, bytes, count)
  }
}

const readName = async (reader: ByteReader, hash: Hash): Promise<void> => {
  const line = await reader.line(LINE_BYTES_MAX)
  const version = new RegExp(`^${NAME} ([1-9]\\d{0,5})\n$`).exec(Buffer.from(line ?? []).toString('latin1'))?.[1]
  if (line === undefined || version === undefined) throw damaged('not a rollcall backup')
  if (Number(version) > STORE_FORMAT) {
    throw new BackupError(
      'too_new',
      `a newer version of rollcall wrote this backup: it has format ${version}, expected at most ${STORE_FORMAT}`,
    )
  }
  hash.update(line)
}

const partOf = (kind: number, bytes: Uint8Array, count: number): BackupPart => {
  if ((kind === KINDS.header) !== (count === 0)) throw damaged('unexpected order of frames')
  if (kind === KINDS.header) return { kind: 'header', header: headerOf(bytes) }
  if (kind === KINDS.key && count === 1 && bytes.length === SEED_BYTES) return { kind: 'key', seed: bytes }
  if (kind === KINDS.pair) return { kind: 'pair', pair: pairOf(bytes) }
  throw damaged('unknown frame kind')
}

const headerOf = (bytes: Uint8Array): BackupHeader => {
  const json: JsonObject | undefined = parseJsonObject(Buffer.from(bytes).toString('utf8'))
  const { node_id: nodeId, made_at: madeAt, software } = json ?? {}
  if (typeof nodeId !== 'string' || typeof madeAt !== 'string' || typeof software !== 'string') {
    throw damaged('invalid header')
  }
  return { nodeId, madeAt, software }
}

const pairOf = (bytes: Uint8Array): Pair => {
  const table = NAMES.get(bytes[0] ?? 0)
  const keyEnd = bytes.length < HEAD_BYTES ? Number.POSITIVE_INFINITY : HEAD_BYTES + lengthIn(bytes)
  if (table === undefined || keyEnd > bytes.length) throw damaged('invalid row')
  return [table, bytes.subarray(HEAD_BYTES, keyEnd), bytes.subarray(keyEnd)]
}

const damaged = (why: string): BackupError => new BackupError('damaged', `damaged backup: ${why}`)
