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

/** Encodes a backup, one chunk per frame. */
export async function* encodeBackup({
  header,
  key,
  pairs,
  mark = STORE_FORMAT,
}: BackupContent): AsyncGenerator<Uint8Array> {
  const hash = createHash('sha256')
  const hashed = (bytes: Uint8Array): Uint8Array => {
    hash.update(bytes)
    return bytes
  }
  const { nodeId, madeAt, software } = header
  yield hashed(Buffer.from(`${NAME} ${mark}\n`))
  yield hashed(frame(KINDS.header, Buffer.from(JSON.stringify({ node_id: nodeId, made_at: madeAt, software }))))
  if (key !== undefined) yield hashed(frame(KINDS.key, key))
  for await (const pair of pairs) yield hashed(frame(KINDS.pair, pairBytes(pair)))
  yield frame(KINDS.end, hash.digest())
}

const frame = (kind: number, bytes: Uint8Array): Uint8Array => {
  const head = Buffer.alloc(5)
  head.writeUInt8(kind)
  head.writeUInt32BE(bytes.length, 1)
  return Buffer.concat([head, bytes])
}

const pairBytes = ([table, key, value]: Pair): Uint8Array => {
  const head = Buffer.alloc(5)
  head.writeUInt8(ALL_TABLES[table])
  head.writeUInt32BE(key.length, 1)
  return Buffer.concat([head, key, value])
}

/**
 * Decodes a backup. The content is verified only when the generator completes without an error. @throws BackupError
 * `damaged`, or `too_new`.
 */
export async function* decodeBackup(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<BackupPart> {
  const hash = createHash('sha256')
  const reader = new ByteReader(chunks)
  await readName(reader, hash)
  for (let count = 0; ; count++) {
    const head = await reader.exactly(5)
    if (head === undefined) throw damaged('the file is truncated')
    const kind = head[0]
    const length = Buffer.from(head).readUInt32BE(1)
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
  const keyLength = bytes.length < 5 ? -1 : Buffer.from(bytes).readUInt32BE(1)
  if (table === undefined || keyLength < 0 || 5 + keyLength > bytes.length) throw damaged('invalid row')
  return [table, bytes.subarray(5, 5 + keyLength), bytes.subarray(5 + keyLength)]
}

const damaged = (why: string): BackupError => new BackupError('damaged', `damaged backup: ${why}`)
