/** Compares a query with all vectors at once, with the compiled loop of `kernel/`. */
import { PRODUCTS_CODE } from './kernel-code.ts'
import type { Vector } from './vector.ts'

interface Kernel {
  readonly memory: { readonly buffer: ArrayBuffer; grow(pages: number): number }
  multiply(width: number, count: number): void
}

// No library of types without the DOM declares it.
declare const WebAssembly: {
  readonly Module: new (code: Uint8Array) => object
  readonly Instance: new (module: object) => { readonly exports: Kernel }
}

const PAGE_BYTES = 65_536
const STEP_BYTES = 16

export class VectorTable {
  readonly #kernel = new WebAssembly.Instance(new WebAssembly.Module(Buffer.from(PRODUCTS_CODE, 'base64'))).exports
  /** The query is padded with zeros to this width, so it does not matter what follows a vector in its row. */
  readonly #width: number
  #norms: readonly number[] = []

  constructor(dimensions: number) {
    this.#width = STEP_BYTES * Math.ceil(dimensions / STEP_BYTES)
  }

  replace(vectors: readonly Vector[]): void {
    const { memory } = this.#kernel
    const missing = (vectors.length + 1) * (this.#width + Int32Array.BYTES_PER_ELEMENT) - memory.buffer.byteLength
    if (missing > 0) memory.grow(Math.ceil(missing / PAGE_BYTES))
    const rows = new Int8Array(memory.buffer, this.#width)
    for (const [at, { numbers }] of vectors.entries()) rows.set(numbers, at * this.#width)
    this.#norms = vectors.map(({ norm }) => norm)
  }

  cosines(query: Vector): Float32Array {
    const { memory, multiply } = this.#kernel
    const count = this.#norms.length
    new Int8Array(memory.buffer).set(query.numbers)
    multiply(this.#width, count)
    const cosines = new Float32Array(new Int32Array(memory.buffer, (count + 1) * this.#width, count))
    for (let at = 0; at < count; at++)
      cosines[at] = (cosines[at] as number) / (query.norm * (this.#norms[at] as number))
    return cosines
  }
}
