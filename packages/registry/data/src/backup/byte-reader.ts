/** Reads exact numbers of bytes and lines from a stream of chunks. What it returns shares memory with its neighbors. */
export class ByteReader {
  readonly #chunks: AsyncIterator<Uint8Array>
  #buffered = new Uint8Array()
  /** Where the unread bytes begin. */
  #start = 0

  constructor(chunks: AsyncIterable<Uint8Array>) {
    this.#chunks = chunks[Symbol.asyncIterator]()
  }

  /** Returns the next `length` bytes, or undefined if fewer are left. */
  async exactly(length: number): Promise<Uint8Array | undefined> {
    return this.#holds(length) || (await this.#buffer(length)) ? this.#take(length) : undefined
  }

  /** Returns the next line with its line feed, or undefined if it is longer than `max` bytes. */
  async line(max: number): Promise<Uint8Array | undefined> {
    for (let length = 1; length <= max; length++) {
      if (!(await this.#buffer(length))) return undefined
      if (this.#buffered[this.#start + length - 1] === 0x0a) return this.#take(length)
    }
    return undefined
  }

  async isAtEnd(): Promise<boolean> {
    return !(await this.#buffer(1))
  }

  #holds(length: number): boolean {
    return this.#start + length <= this.#buffered.length
  }

  #take(length: number): Uint8Array {
    this.#start += length
    return this.#buffered.subarray(this.#start - length, this.#start)
  }

  async #buffer(length: number): Promise<boolean> {
    const parts: Uint8Array[] = [this.#buffered.subarray(this.#start)]
    let held = this.#buffered.length - this.#start
    while (held < length) {
      const { done, value } = await this.#chunks.next()
      if (done === true) break
      parts.push(value)
      held += value.length
    }
    if (parts.length > 1) {
      this.#buffered = new Uint8Array(Buffer.concat(parts))
      this.#start = 0
    }
    return held >= length
  }
}
