/** Writes records with compressed names (RFC 1035, 4.1.4), which the codec cannot do. */
import { type Answer, encode } from 'dns-packet'

export const HEADER_BYTES = 12
const POINTER = 0xc000
const OFFSET_MAX = 0x3fff
/** Type, class, time to live, length, priority, weight and port. */
const BEFORE_TARGET_BYTES = 16

/** Writes the records that follow one question. */
export class RecordsWriter {
  readonly #offsets = new Map<string, number>()

  constructor(questionName: string | undefined) {
    if (questionName !== undefined) this.#offsets.set(questionName, HEADER_BYTES)
  }

  /** Returns the bytes of a record that will be at `offset` in the message. */
  write(record: Answer, offset: number): Buffer {
    const known = this.#offsets.get(record.name)
    if (known === undefined) return bytesOf(record)
    // The root has one byte.
    const rest = bytesOf({ ...record, name: '.' }).subarray(1)
    const pointer = Buffer.alloc(2)
    pointer.writeUInt16BE(POINTER | known)
    // The target itself stays whole, because RFC 2782 forbids compressing it and some resolvers reject that.
    const targetOffset = offset + pointer.length + BEFORE_TARGET_BYTES
    if (record.type === 'SRV' && targetOffset <= OFFSET_MAX) this.#offsets.set(record.data.target, targetOffset)
    return Buffer.concat([pointer, rest])
  }
}

const bytesOf = (record: Answer): Buffer => encode({ answers: [record] }).subarray(HEADER_BYTES)
