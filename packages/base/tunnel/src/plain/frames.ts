/**
 * The frames of a plain session (R9b). Each begins with the id of its stream in four bytes, its flags in one, and a length in three.
 * A message of the WebSocket holds one or more whole frames. A later release may add flags only after the handshake has agreed on them.
 */
import { MESSAGE_BYTES_MAX } from '../socket-stream.ts'

export const FLAG = {
  /** The data begin with the path of a new request, and a line feed. */
  open: 1,
  /** The last frame in this direction. */
  end: 2,
  reset: 4,
  /** Has no data. The other side may send `length` more bytes. */
  credit: 8,
  /** The watcher asks for no more requests. */
  closing: 16,
} as const

/** The id in frames about the whole session. */
export const SESSION = 0
export const HEAD_BYTES = 8
export const PATH_BYTES_MAX = 1024
export const DATA_BYTES_MAX: number = MESSAGE_BYTES_MAX - HEAD_BYTES - PATH_BYTES_MAX - 1

export interface Frame {
  readonly id: number
  readonly flags: number
  readonly length: number
  readonly data: Buffer
}

export const headOf = (id: number, flags: number, length: number): Buffer => {
  const head = Buffer.allocUnsafe(HEAD_BYTES)
  head.writeUInt32BE(id)
  head.writeUInt32BE(flags * 2 ** 24 + length, 4)
  return head
}

/** Returns undefined if the message ends within the frame. */
export const frameAt = (message: Buffer, at: number): Frame | undefined => {
  const start = at + HEAD_BYTES
  if (start > message.length) return undefined
  const [id, flags, length] = [message.readUInt32BE(at), message.readUInt8(at + 4), message.readUIntBE(at + 5, 3)]
  const end = flags & FLAG.credit ? start : start + length
  return end > message.length ? undefined : { id, flags, length, data: message.subarray(start, end) }
}
