/** Numbers in one array. */
const CHUNK_NUMBERS = 2048

/**
 * Allocates cells of `size` numbers from shared typed arrays, because an array for each short list would cost 200 bytes more. Cells
 * never move. A released cell is reused; if it fills a whole array, the array is freed.
 */
export class CellPool {
  readonly size: number
  readonly #cellsPerChunk: number
  readonly #chunks: (Uint32Array | undefined)[] = []
  readonly #free: number[] = []
  #end = 0

  constructor(size: number) {
    this.size = size
    this.#cellsPerChunk = Math.max(1, Math.floor(CHUNK_NUMBERS / size))
  }

  /** Returns a free cell. Its content is undefined. */
  take(): number {
    const cell = this.#free.pop() ?? this.#end
    if (cell === this.#end) this.#end += 1
    const chunk = Math.floor(cell / this.#cellsPerChunk)
    this.#chunks[chunk] ??= new Uint32Array(this.#cellsPerChunk * this.size)
    return cell
  }

  release(cell: number): void {
    this.#free.push(cell)
    if (this.#cellsPerChunk === 1) this.#chunks[cell] = undefined
  }

  /** Returns the array that contains the cell, which begins at `start`. */
  chunk(cell: number): Uint32Array {
    const chunk = this.#chunks[Math.floor(cell / this.#cellsPerChunk)]
    if (chunk === undefined) throw new RangeError(`cell ${cell} is not taken`)
    return chunk
  }

  start(cell: number): number {
    return (cell % this.#cellsPerChunk) * this.size
  }
}
