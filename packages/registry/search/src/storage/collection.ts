import { type EntityId, firstHashByteOf } from '@rollcall/protocol'
import { WideMap } from '@rollcall/utils'
import type { SearchDocument, SearchStatus } from '../document.ts'
import type { WordVectors } from '../meaning/word-vectors.ts'
import { Vocabulary } from '../text/vocabulary.ts'
import { SHARD_SLOTS } from './posting-lists.ts'
import type { SavedDocuments, SavedPart, SavedTerms } from './saved.ts'
import { Shard, type Shared } from './shard.ts'
import { TermSums } from './term-sums.ts'
import type { OnTerm } from './term-table.ts'
import { ToolIndex } from './tool-index.ts'

/** Location of a document. Its number is `shard number × SHARD_SLOTS + slot`. */
export interface Location {
  readonly shard: Shard
  readonly slot: number
}

/** Stores the documents by number. Numbers of removed documents are reused, so results must not depend on them. */
export class Collection {
  readonly shards: Shard[] = []
  readonly #numbers = new WideMap<EntityId, number>(firstHashByteOf)
  readonly #free: number[] = []
  /** The words of all documents. */
  readonly vocabulary = new Vocabulary()
  readonly tools: ToolIndex
  readonly #shared: Shared
  #end = 0
  /** Undefined after a change of the newest document, until `newestMs` computes it. */
  #newestMs: number | undefined = 0

  constructor(wordVectors: WordVectors | undefined, onTerm: OnTerm = () => undefined) {
    this.tools = new ToolIndex(this.vocabulary, wordVectors, onTerm)
    this.#shared = { sums: new TermSums(), vocabulary: this.vocabulary, tools: this.tools, wordVectors, onTerm }
  }

  get size(): number {
    return this.#numbers.size
  }

  /** Number of documents and of different lists of tools, among which the vocabulary counts. */
  get textCount(): number {
    return this.size + this.tools.size
  }

  /** Returns true if the document with this number has the term, in its own texts or in its tools. */
  holds(number: number, term: string): boolean {
    const { shard, slot } = this.#at(number)
    return shard.terms.has(term, slot) || shard.toolsHold(slot, term)
  }

  /** Yields all ids and terms, some of them several times. May miss those that enter meanwhile. */
  *terms(): Generator<string> {
    yield* this.#numbers.keys()
    for (const { terms } of this.shards) yield* terms.keys()
    yield* this.tools.columns.terms()
  }

  /** Number of the items that `terms` yields. */
  get termCount(): number {
    return this.shards.reduce((count, { terms }) => count + terms.size, this.size + this.tools.columns.termCount)
  }

  put(document: SearchDocument): void {
    assertTime('lastActiveMs', document.lastActiveMs)
    assertTime('registeredAtMs', document.registeredAtMs)
    const known = this.#numbers.get(document.id)
    const number = known ?? this.#free.at(-1) ?? this.#end
    const { shard, slot } = this.#at(number)
    const beforeMs = known === undefined ? undefined : shard.lastActiveMs[slot]
    shard.put(slot, document)
    // `put` throws for unreadable documents. They must not occupy a number.
    if (known === undefined) {
      this.#numbers.set(document.id, number)
      this.#shared.onTerm(document.id)
      if (number === this.#end) this.#end += 1
      else this.#free.pop()
    }
    this.#trackNewest(beforeMs, document.lastActiveMs)
  }

  remove(id: EntityId): void {
    const number = this.#numbers.get(id)
    if (number === undefined) return
    const { shard, slot } = this.#at(number)
    this.#trackNewest(shard.lastActiveMs[slot], 0)
    shard.remove(slot)
    this.#numbers.delete(id)
    this.#free.push(number)
  }

  setStatus(id: EntityId, status: SearchStatus, lastActiveMs: number, isSuspect: boolean): void {
    assertTime('lastActiveMs', lastActiveMs)
    const location = this.find(id)
    if (location === undefined) return
    const { shard, slot } = location
    this.#trackNewest(shard.lastActiveMs[slot], lastActiveMs)
    shard.setStatus(slot, status, lastActiveMs, isSuspect)
  }

  *save(): Generator<SavedPart> {
    for (const [i, shard] of this.shards.entries()) yield* shard.save(i)
  }

  restoreDocuments(saved: SavedDocuments, documents: readonly (SearchDocument | undefined)[]): void {
    const first = saved.shard * SHARD_SLOTS + saved.start
    if (first !== this.#end) throw new RangeError(`saved documents start at ${first}, expected ${this.#end}`)
    this.#at(first).shard.restoreDocuments(saved, documents)
    for (const [i, document] of documents.entries()) {
      if (document === undefined) this.#free.push(first + i)
      else this.#numbers.set(document.id, first + i)
    }
    this.#end = first + documents.length
    this.#newestMs = undefined
  }

  restoreTerms(saved: SavedTerms): void {
    this.#at(saved.shard * SHARD_SLOTS).shard.restoreTerms(saved)
  }

  numberOf(id: EntityId): number | undefined {
    return this.#numbers.get(id)
  }

  find(id: EntityId): Location | undefined {
    const number = this.#numbers.get(id)
    return number === undefined ? undefined : this.#at(number)
  }

  /** The document with this number, which must be in use. */
  document(number: number): SearchDocument {
    const { shard, slot } = this.#at(number)
    const document = shard.document(slot)
    if (document === undefined) throw new RangeError(`no document has the number ${number}`)
    return document
  }

  location(number: number): Location {
    return this.#at(number)
  }

  /** Latest activity of any document, milliseconds since 1970; 0 if there is none. */
  newestMs(): number {
    this.#newestMs ??= this.shards.reduce((newest, shard) => Math.max(newest, shard.newestMs()), 0)
    return this.#newestMs
  }

  /** Heartbeats of the newest document must not make the next search read all documents. */
  #trackNewest(beforeMs: number | undefined, afterMs: number): void {
    if (this.#newestMs === undefined) return
    if (afterMs >= this.#newestMs) this.#newestMs = afterMs
    else if (beforeMs === this.#newestMs) this.#newestMs = undefined
  }

  #at(number: number): Location {
    const at = Math.floor(number / SHARD_SLOTS)
    const known = this.shards[at]
    if (known !== undefined) return { shard: known, slot: number % SHARD_SLOTS }
    const shard = new Shard(this.#shared)
    this.shards.push(shard)
    return { shard, slot: number % SHARD_SLOTS }
  }
}

const assertTime = (name: string, ms: number): void => {
  if (!Number.isSafeInteger(ms) || ms < 0) {
    throw new RangeError(`${name} must be a whole number of milliseconds, 0 or more, but is ${ms}`)
  }
}
