/**
 * Deterministic CBOR (RFC 8949 §4.2) for all data that nodes sign, store or exchange.
 *
 * Messages are arrays, not maps. They are smaller and, with minimal integers and lengths, have exactly one encoding, so
 * equal values are equal bytes. A `Reader` decodes one field at a time, as requested by its caller. It checks every
 * limit against the head of a field before it allocates memory for the content.
 *
 * Alternatives considered: JSON has many encodings of one value and no byte strings. Protobuf needs a code generator,
 * and unknown fields allow several encodings. Decoding a whole message first costs too much memory: 8 MiB of empty
 * arrays take 500 MiB.
 */

import { type Failure, fail, ok, type Result } from '../errors/result.ts'
import { type NodeId, parseNodeId } from '../signing/ids.ts'
import { fromUtf8 } from '../text/text.ts'
import { FOLLOWING_BYTES, MAJOR, NULL } from './encode.ts'

export { type Encodable, encode, hashEncoded } from './encode.ts'

class DecodeError extends Error {}

class UnknownKind extends DecodeError {}

/** Aborts the surrounding `decodeWith` at a kind that a later version may have added (V3). Only for use in readers. */
export const rejectUnknown = (sentence: string): never => {
  throw new UnknownKind(sentence)
}

/** Returns true if decoding failed only because this version does not know a kind. */
export const isUnknownKind = (failure: Failure): boolean => failure.details?.unknown_kind === true

/** Aborts the surrounding `decodeWith` with an error message. Only for use in readers. */
export const reject = (sentence: string): never => {
  throw new DecodeError(sentence)
}

/** The bytes of a message and the read position, shared by the readers of all its arrays. */
interface Source {
  readonly bytes: Uint8Array
  at: number
}

/** Maximum UTF-8 bytes per UTF-16 unit. */
const UNIT_BYTES_MAX = 3
const KIND_CHARS_MAX = 64

/** Reads an array field by field. Errors name the field. */
export class Reader {
  readonly #source: Source
  /** Number of unread fields. */
  #left: number

  constructor(source: Source, length: number) {
    this.#source = source
    this.#left = length
  }

  uint(name: string, max: number = Number.MAX_SAFE_INTEGER): number {
    return this.#head(name, MAJOR.uint, max) ?? reject(`${name} is not an integer from 0 to ${max}`)
  }

  text(name: string, charsMax: number): string {
    return this.#text(name, charsMax) ?? reject(`${name} is not a string of at most ${charsMax} characters`)
  }

  oneOf<T extends string>(name: string, allowed: readonly T[]): T {
    const value = this.#text(name, Math.max(...allowed.map(({ length }) => length)))
    return allowed.find((candidate) => candidate === value) ?? reject(`${name} is not one of ${allowed.join(', ')}`)
  }

  /** Like `oneOf`, for a list that later versions may extend. */
  kind<T extends string>(name: string, known: readonly T[]): T {
    const value = this.text(name, KIND_CHARS_MAX)
    return known.find((candidate) => candidate === value) ?? rejectUnknown(`${name} is not one of ${known.join(', ')}`)
  }

  bytes(name: string, bytesMax: number): Uint8Array {
    return this.view(name, bytesMax).slice()
  }

  /** Like `bytes`, but without a copy. The view keeps the whole message in memory. */
  view(name: string, bytesMax: number): Uint8Array {
    const length = this.#head(name, MAJOR.bytes, bytesMax)
    return length === undefined
      ? reject(`${name} is not a byte string of at most ${bytesMax} bytes`)
      : this.#take(length)
  }

  bytesExactly(name: string, length: number): Uint8Array {
    return this.viewExactly(name, length).slice()
  }

  /** Like `bytesExactly`, but without a copy. */
  viewExactly(name: string, length: number): Uint8Array {
    const value = this.view(name, length)
    return value.length === length ? value : reject(`${name} is not ${length} bytes`)
  }

  /** Skips a text or byte string without decoding it. */
  skip(name: string): void {
    const length =
      this.#head(name, MAJOR.text, Number.MAX_SAFE_INTEGER) ?? this.#head(name, MAJOR.bytes, Number.MAX_SAFE_INTEGER)
    this.#take(length ?? reject(`${name} is not a string`))
  }

  /** Skips all unread fields, whatever they contain. For layouts that later versions may extend. */
  skipRest(): void {
    while (this.#left > 0) {
      if (this.optional(() => true) === undefined) continue
      if (this.#head('field', MAJOR.uint, Number.MAX_SAFE_INTEGER) !== undefined) continue
      // The items of an array count as further fields, so that deep nesting needs no stack.
      const items = this.#head('field', MAJOR.array, this.#source.bytes.length)
      if (items === undefined) this.skip('field')
      else this.#left += items
    }
  }

  nodeId(name: string): NodeId {
    return parseNodeId(this.text(name, 64)) ?? reject(`${name} is not a node id`)
  }

  /** Reads a string and converts it with `parse`. Fails if `parse` returns undefined. */
  parsed<T>(name: string, charsMax: number, parse: (text: string) => T | undefined): T {
    return parse(this.text(name, charsMax)) ?? reject(`${name} is invalid`)
  }

  /** Calls `read` once per item. Each call must read one field from the given reader. */
  list<T>(name: string, lengthMax: number, read: (items: Reader) => T): T[] {
    const length = this.#head(name, MAJOR.array, lengthMax)
    if (length === undefined) return reject(`${name} is not a list of at most ${lengthMax} items`)
    const items = new Reader(this.#source, length)
    const list: T[] = []
    for (let i = 0; i < length; i++) list.push(read(items))
    items.end()
    return list
  }

  nested<T>(name: string, read: (reader: Reader) => T): T {
    const length = this.#head(name, MAJOR.array, Number.MAX_SAFE_INTEGER)
    if (length === undefined) return reject(`${name} is not an array`)
    const reader = new Reader(this.#source, length)
    const value = read(reader)
    reader.end()
    return value
  }

  /** Like `nested`, but skips the array and returns undefined if `read` calls `rejectUnknown`. */
  nestedIfKnown<T>(name: string, read: (reader: Reader) => T): T | undefined {
    const { at } = this.#source
    try {
      return this.nested(name, read)
    } catch (error) {
      if (!(error instanceof UnknownKind)) throw error
      this.#source.at = at
      new Reader(this.#source, 1).skipRest()
      return undefined
    }
  }

  optional<T>(read: () => T): T | undefined {
    const { bytes, at } = this.#source
    if (this.#left === 0 || bytes[at] !== NULL) return read()
    this.#source.at++
    this.#left--
    return undefined
  }

  /** Returns true if one field is left. Used for messages with an optional last field. */
  isLast(): boolean {
    return this.#left === 1
  }

  /** Returns true if a field is left. Used for fields that are optional, or that stored data may lack. */
  hasMore(): boolean {
    return this.#left > 0
  }

  /** Rejects additional fields, because a message must have only one encoding. */
  end(): void {
    if (this.#left > 0) reject('unexpected additional fields')
  }

  #text(name: string, charsMax: number): string | undefined {
    const length = this.#head(name, MAJOR.text, UNIT_BYTES_MAX * charsMax)
    if (length === undefined) return undefined
    const text = fromUtf8(this.#take(length)) ?? reject(`${name} is not UTF-8`)
    return text.length <= charsMax ? text : undefined
  }

  /**
   * Reads the head of the next field: the value of an integer, otherwise the length. Returns undefined, without moving
   * the read position, if the field has another type or the number exceeds `max`.
   */
  #head(name: string, major: number, max: number): number | undefined {
    if (this.#left === 0) return reject(`${name} is missing`)
    const { bytes, at } = this.#source
    const first = bytes[at] ?? reject('unexpected end of data')
    if (first >> 5 !== major) return undefined
    const short = first & 0x1f
    const size = short < FOLLOWING_BYTES ? 0 : (SIZES[short - FOLLOWING_BYTES] ?? reject(`${name} has no length`))
    const value = size === 0 ? short : numberAt(bytes, at + 1, size)
    if (value > max) return undefined
    this.#source.at = at + 1 + size
    this.#left--
    return value
  }

  #take(length: number): Uint8Array {
    const { bytes, at } = this.#source
    if (length > bytes.length - at) reject('unexpected end of data')
    this.#source.at = at + length
    return bytes.subarray(at, at + length)
  }
}

const SIZES = [1, 2, 4, 8] as const
/** Smallest value that needs the given number of bytes. */
const LEAST: Readonly<Record<number, number>> = { 1: FOLLOWING_BYTES, 2: 2 ** 8, 4: 2 ** 16, 8: 2 ** 32 }

const numberAt = (bytes: Uint8Array, at: number, size: number): number => {
  if (at + size > bytes.length) reject('unexpected end of data')
  let value = 0
  for (let i = at; i < at + size; i++) value = value * 256 + (bytes[i] ?? 0)
  if (value < (LEAST[size] ?? 0)) reject('integer is not minimally encoded')
  return Number.isSafeInteger(value) ? value : reject('integer exceeds 2^53 - 1')
}

/**
 * Decodes `bytes` as one array with `read`. Fails with `malformed` and a message that contains `what` and the field.
 * Fails with `payload_too_large`, before decoding, if there are more than `bytesMax` bytes.
 */
export const decodeWith = <T>(
  what: string,
  bytes: Uint8Array,
  bytesMax: number,
  read: (reader: Reader) => T,
): Result<T> => {
  if (bytes.length > bytesMax) {
    return fail('payload_too_large', `${what} has ${bytes.length} bytes, at most ${bytesMax} are allowed`)
  }
  try {
    // Wraps a Node.js Buffer, because its `slice` returns a view and not a copy.
    const isPlain = bytes.constructor === Uint8Array
    const source = { bytes: isPlain ? bytes : new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length), at: 0 }
    const value = new Reader(source, 1).nested(what, read)
    if (source.at < bytes.length) reject('unexpected data after the last field')
    return ok(value)
  } catch (error) {
    const message = `${what}: ${error instanceof Error ? error.message : 'not CBOR'}`
    return error instanceof UnknownKind
      ? fail('malformed', message, { unknown_kind: true })
      : fail('malformed', message)
  }
}
