import { type Field, impactOf, occurrenceWeight } from '../text/fields.ts'
import { FIELD_BITS, packPayload } from '../text/terms.ts'

const CAPACITY_MIN = 64
const FIELDS_MASK = (1 << FIELD_BITS) - 1

/**
 * Sums the occurrences of each word in one document, by the number of the word. Reused for all documents, because a map for each
 * would be a third of the garbage of a `put`.
 */
export class TermSums {
  /** Weighted occurrences in the upper bits, set of fields in the lower ones; 0 between documents. */
  #sums = new Uint32Array(CAPACITY_MIN)
  /** Numbers of the words in the current field, and of the distinct words in the document. */
  readonly #inField = new Scratch()
  readonly #inDocument = new Scratch()

  /** Adds a word of the current field. */
  add(number: number): void {
    this.#inField.push(number)
  }

  /** Ends the current field, which was `field`. */
  endField(field: Field): void {
    const { length } = this.#inField
    const weight = occurrenceWeight(field, length) << FIELD_BITS
    for (let i = 0; i < length; i += 1) this.#count(this.#inField.at(i), weight, field.bit)
    this.#inField.length = 0
  }

  /** Calls `take` for each word of the document and resets the sums. */
  drain(take: (number: number, payload: number) => void): void {
    for (let i = 0; i < this.#inDocument.length; i += 1) {
      const number = this.#inDocument.at(i)
      const sum = this.#sums[number] as number
      take(number, packPayload(impactOf(sum >>> FIELD_BITS), sum & FIELDS_MASK))
      this.#sums[number] = 0
    }
    this.#inDocument.length = 0
  }

  #count(number: number, weight: number, field: number): void {
    if (number >= this.#sums.length) this.#grow(number)
    const sum = this.#sums[number] as number
    if (sum === 0) this.#inDocument.push(number)
    this.#sums[number] = (sum + weight) | field
  }

  #grow(number: number): void {
    const grown = new Uint32Array(Math.max(number + 1, this.#sums.length * 2))
    grown.set(this.#sums)
    this.#sums = grown
  }
}

/** List of numbers that keeps its memory when it is emptied. */
class Scratch {
  #numbers = new Uint32Array(CAPACITY_MIN)
  length = 0

  at(index: number): number {
    return this.#numbers[index] as number
  }

  push(number: number): void {
    if (this.length === this.#numbers.length) {
      const grown = new Uint32Array(this.length * 2)
      grown.set(this.#numbers)
      this.#numbers = grown
    }
    this.#numbers[this.length] = number
    this.length += 1
  }
}
