import type { Kernel } from '../kernel.ts'
import { DIMENSIONS } from './word-vectors.ts'

/**
 * The vectors of the documents of one shard: 128 bytes each, and an index of their signs. Similar vectors differ in few
 * signs, so comparing the signs of all finds the few documents whose vectors are worth comparing.
 */
export class VectorColumn {
  readonly #kernel: Kernel

  constructor(kernel: Kernel) {
    this.#kernel = kernel
  }

  /** Sets one or more vectors, from this slot on. */
  set(start: number, vectors: Int8Array): void {
    this.#kernel.vectors.set(vectors, start * DIMENSIONS)
    this.#kernel.run.indexSigns(start, start + vectors.length / DIMENSIONS)
  }

  /** Returns a copy of the vectors in these slots. */
  slice(start: number, end: number): Int8Array {
    return this.#kernel.vectors.slice(start * DIMENSIONS, end * DIMENSIONS)
  }

  /** Finds in how many signs the documents below `slotsEnd` differ. */
  measure(query: Int8Array, slotsEnd: number): void {
    this.#kernel.queryVector.set(query)
    this.#kernel.run.measure(slotsEnd)
  }

  /** Dot product with the document's vector. */
  similarity(slot: number, query: Int8Array): number {
    this.#kernel.queryVector.set(query)
    return this.#kernel.run.similarity(slot)
  }
}
