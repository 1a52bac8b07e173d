/**
 * Saves vectors by the fingerprint of the text that the model has read. The file is only a cache: what it lacks is computed again.
 *
 * A row has the fingerprint, the numbers, and a checksum that also covers the fingerprint of the model. So one test drops the rows of
 * another model, damaged ones, and the one that a crash has cut off.
 */
import { createHash } from 'node:crypto'
import { appendFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import type { ModelPlace } from './messages.ts'
import { type Vector, vectorOf } from './vector.ts'

type Place = Pick<ModelPlace, 'vectorFile' | 'vectorsMax' | 'fingerprint'>

const KEY_BYTES = 16
const CHECK_BYTES = 4

const keyOf = (text: string): string => createHash('sha256').update(text).digest().toString('hex', 0, KEY_BYTES)

export class VectorFile {
  readonly #place: Place
  readonly #warn: (problem: string) => void
  readonly #vectors = new Map<string, Vector>()
  /** A write that fails can leave a part of a row, after which no further row could be read. */
  #hasFailed = false

  constructor(place: Place, dimensions: number, warn: (problem: string) => void) {
    this.#place = place
    this.#warn = warn
    this.#use((path) => {
      mkdirSync(dirname(path), { recursive: true })
      const bytes = existsSync(path) ? readFileSync(path) : Buffer.alloc(0)
      const rowBytes = KEY_BYTES + dimensions + CHECK_BYTES
      for (let at = 0; at + rowBytes <= bytes.length; at += rowBytes) {
        const key = bytes.toString('hex', at, at + KEY_BYTES)
        const vector = vectorOf(new Int8Array(bytes.buffer, bytes.byteOffset + at + KEY_BYTES, dimensions))
        if (this.#rowOf(key, vector).equals(bytes.subarray(at, at + rowBytes))) this.#vectors.set(key, vector)
      }
      if (this.#vectors.size * rowBytes !== bytes.length) this.#rewrite()
    })
  }

  get isFull(): boolean {
    return this.#vectors.size >= this.#place.vectorsMax
  }

  get(text: string): Vector | undefined {
    return this.#vectors.get(keyOf(text))
  }

  add(text: string, vector: Vector): Vector {
    const key = keyOf(text)
    this.#vectors.set(key, vector)
    this.#use((path) => appendFileSync(path, this.#rowOf(key, vector)))
    return vector
  }

  keepOnly(used: ReadonlySet<Vector>): void {
    for (const [key, vector] of this.#vectors) if (!used.has(vector)) this.#vectors.delete(key)
    this.#rewrite()
  }

  #rewrite(): void {
    this.#use((path) => writeFileSync(path, Buffer.concat([...this.#vectors].map((row) => this.#rowOf(...row)))))
  }

  #rowOf(key: string, { numbers }: Vector): Buffer {
    const body = Buffer.concat([
      Buffer.from(key, 'hex'),
      new Uint8Array(numbers.buffer, numbers.byteOffset, numbers.length),
    ])
    return Buffer.concat([
      body,
      createHash('sha256').update(this.#place.fingerprint).update(body).digest().subarray(0, CHECK_BYTES),
    ])
  }

  #use(work: (path: string) => void): void {
    try {
      if (!this.#hasFailed) work(this.#place.vectorFile)
    } catch (error) {
      this.#hasFailed = true
      this.#warn(
        `saving the vectors of tools failed; the next start computes the new ones again: ${(error as Error).message}`,
      )
    }
  }
}
