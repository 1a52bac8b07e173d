import { DIMENSIONS } from '../meaning/word-vectors.ts'
import { type Kernel, newKernel } from '../storage/kernel.ts'
import { SHARD_SLOTS } from '../storage/posting-lists.ts'

/** The vectors of all tools, by number. Numbers of removed tools are reused. */
export class ToolVectors {
  readonly #kernels: Kernel[] = []
  readonly #free: number[] = []
  #end = 0

  /** Returns the number of the vector. */
  add(vector: Int8Array): number {
    const number = this.#free.pop() ?? this.#end++
    const at = Math.floor(number / SHARD_SLOTS)
    this.#kernels[at] ??= newKernel(SHARD_SLOTS, DIMENSIONS)
    this.#kernels[at].vectors.set(vector, (number % SHARD_SLOTS) * DIMENSIONS)
    return number
  }

  remove(number: number): void {
    this.#free.push(number)
  }

  /** Sets the vector with which `similarity` compares. */
  compareWith(query: Int8Array): void {
    for (const { queryVector } of this.#kernels) queryVector.set(query)
  }

  similarity(number: number): number {
    return (this.#kernels[Math.floor(number / SHARD_SLOTS)] as Kernel).run.similarity(number % SHARD_SLOTS)
  }
}
