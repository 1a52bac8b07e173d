/** Reads exact numbers of bytes and lines from a stream of chunks. */
export class ByteReader {
  readonly #chunks: AsyncIterator<Uint8Array>
  #buffered: Buffer = Buffer.alloc(0)

  constructor(chunks: AsyncIterable<Uint8Array>) {
    this.#chunks = chunks[Symbol.asyncIterator]()
  }

  /** Returns a copy of the next `length` bytes, or undefined if fewer are left. */
  async exactly(length: number): Promise<Uint8Array | undefined> {
    if (!(await this.#buffer(length))) return undefined
    return this.#take(length)
  }

  /** Returns the next line with its line feed, or undefined if it is longer than `max` bytes. */
  async line(max: number): Promise<Uint8Array | undefined> {
    for (let length = 1; length <= max; length++) {
      if (!(await this.#buffer(length))) return undefined
      if (this.#buffered[length - 1] === 0x0a) return this.#take(length)
    }
    return undefined
  }

  async isAtEnd(): Promise<boolean> {
    return !(await this.#buffer(1))
  }

  #take(length: number): Uint8Array {
    const taken = new Uint8Array(this.#buffered.subarray(0, length))
    this.#buffered = this.#buffered.subarray(length)
    return taken
  }

  async #buffer(length: number): Promise<boolean> {
    const parts = [this.#buffered]
    let held = this.#buffered.length
    while (held < length) {
      const { done, value } = await this.#chunks.next()
      if (done === true) break
      parts.push(Buffer.from(value))
      held += value.length
    }
    if (parts.length > 1) this.#buffered = Buffer.concat(parts)
    return held >= length
  }
}
