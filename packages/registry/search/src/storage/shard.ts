import type { ServiceId, ToolList } from '@rollcall/protocol'
import type { SearchDocument, SearchStatus } from '../document.ts'
import { newKernel } from '../kernel.ts'
import { VectorColumn } from '../meaning/vector-column.ts'
import { DIMENSIONS, type WordVectors } from '../meaning/word-vectors.ts'
import { idOrder } from '../ranking/id-order.ts'
import { providerOf } from '../ranking/provider.ts'
import { standingOf } from '../ranking/standing.ts'
import { FIELDS } from '../text/fields.ts'
import { documentTerms, eachWord, wholeTerms } from '../text/terms.ts'
import type { Vocabulary } from '../text/vocabulary.ts'
import { ACTIVE, DEVELOPER, INSTANCE, PRESENT, SERVICE, SUSPECT } from './flags.ts'
import { SHARD_SLOTS } from './posting-lists.ts'
import { PART_SLOTS, type SavedDocuments, type SavedPart, type SavedTerms } from './saved.ts'
import type { TermSums } from './term-sums.ts'
import { type OnTerm, TermTable } from './term-table.ts'
import type { IndexedList, ToolIndex } from './tool-index.ts'

/** Objects that all shards use. `sums` is scratch space. */
export interface Shared {
  readonly sums: TermSums
  readonly vocabulary: Vocabulary
  readonly tools: ToolIndex
  readonly wordVectors: WordVectors | undefined
  readonly onTerm: OnTerm
}

/**
 * Stores up to 65 536 documents, their inverted index, and columns with the values that every query reads. The columns have room for
 * all documents from the start, because the operating system provides their memory when it is used.
 */
export class Shard {
  readonly terms: TermTable
  readonly kernel = newKernel(SHARD_SLOTS, DIMENSIONS)
  /** Unused without word vectors. */
  readonly vectors = new VectorColumn(this.kernel)
  readonly #documents: (SearchDocument | undefined)[] = []
  readonly lastActiveMs = new Float64Array(SHARD_SLOTS)
  readonly idOrder = new Float64Array(SHARD_SLOTS)
  readonly providers = new Float64Array(SHARD_SLOTS)
  /** Slots of the instances, by service. */
  readonly services = new Map<ServiceId, Set<number>>()
  /** Tools by slot. */
  readonly lists = new Map<number, IndexedList>()
  readonly #tools: ToolIndex
  /** Day of the standings. */
  #day = 0
  readonly #sums: TermSums
  readonly #wordVectors: WordVectors | undefined

  constructor({ sums, vocabulary, tools, wordVectors, onTerm }: Shared) {
    this.#tools = tools
    this.terms = new TermTable(vocabulary, onTerm)
    this.#sums = sums
    this.#wordVectors = wordVectors
  }

  get flags(): Uint8Array {
    return this.kernel.flags
  }

  /** Slots below this one may be in use. */
  get slotsEnd(): number {
    return this.#documents.length
  }

  /** Returns the document as it was put. Its current status and activity are in the columns. */
  document(slot: number): SearchDocument | undefined {
    return this.#documents[slot]
  }

  isActive(slot: number): boolean {
    return ((this.flags[slot] ?? 0) & ACTIVE) !== 0
  }

  /** Returns true if the tools of the document have the term. */
  toolsHold(slot: number, term: string): boolean {
    const list = this.lists.get(slot)
    return list !== undefined && this.#tools.holds(list, term)
  }

  isSuspect(slot: number): boolean {
    return ((this.flags[slot] ?? 0) & SUSPECT) !== 0
  }

  /** Replaces the document in the slot and its postings. */
  put(slot: number, document: SearchDocument): void {
    const before = this.#documents[slot]
    if (before !== undefined) this.#deleteTerms(slot, documentTerms(before), documentTerms(document))
    this.#setTerms(slot, document)
    if (this.#wordVectors !== undefined) this.vectors.set(slot, this.#wordVectors.embed(textsOf(document)))
    this.providers[slot] = providerOf(document)
    this.#setColumns(slot, document)
    this.#setTools(slot, document.tools)
  }

  /** Takes the new list first, so that an unchanged one is not read again. */
  #setTools(slot: number, tools: ToolList | undefined): void {
    const before = this.lists.get(slot)
    if (tools === undefined) this.lists.delete(slot)
    else this.lists.set(slot, this.#tools.take(tools))
    if (before !== undefined) this.#tools.release(before)
  }

  #setColumns(slot: number, document: SearchDocument): void {
    this.#leaveService(slot)
    const { serviceId } = document
    if (serviceId !== undefined)
      this.services.set(serviceId, (this.services.get(serviceId) ?? new Set<number>()).add(slot))
    this.#documents[slot] = document
    this.idOrder[slot] = idOrder(document.id)
    this.kernel.registeredAtMs[slot] = document.registeredAtMs
    const hasDeveloper = document.developerId !== undefined
    const kind = (document.type === 'service' ? SERVICE : 0) | (serviceId === undefined ? 0 : INSTANCE)
    this.flags[slot] = PRESENT | kind | (hasDeveloper ? DEVELOPER : 0)
    this.kernel.standings[slot] = standingOf(document.registeredAtMs, hasDeveloper, this.#day)
    this.setStatus(slot, document.status, document.lastActiveMs, document.isSuspect === true)
  }

  #leaveService(slot: number): void {
    const serviceId = this.#documents[slot]?.serviceId
    if (serviceId === undefined) return
    const slots = this.services.get(serviceId)
    slots?.delete(slot)
    if (slots?.size === 0) this.services.delete(serviceId)
  }

  setStatus(slot: number, status: SearchStatus, lastActiveMs: number, isSuspect: boolean): void {
    const others = (this.flags[slot] ?? 0) & ~(ACTIVE | SUSPECT)
    this.flags[slot] = status === 'active' ? others | ACTIVE | (isSuspect ? SUSPECT : 0) : others
    this.lastActiveMs[slot] = lastActiveMs
  }

  remove(slot: number): void {
    const document = this.#documents[slot]
    if (document === undefined) return
    this.#deleteTerms(slot, documentTerms(document), new Set())
    this.#leaveService(slot)
    this.#setTools(slot, undefined)
    this.#documents[slot] = undefined
    this.flags[slot] = 0
  }

  *save(shard: number): Generator<SavedPart> {
    for (let start = 0; start < this.slotsEnd; start += PART_SLOTS) {
      const documents = this.#documents.slice(start, start + PART_SLOTS)
      yield {
        kind: 'documents',
        shard,
        start,
        ids: documents.map((document) => document?.id),
        providers: this.providers.slice(start, start + documents.length),
        vectors: this.vectors.slice(start, start + documents.length),
        hasTools: Uint8Array.from(documents, (_, i) => Number(this.lists.has(start + i))),
      }
    }
    yield* this.terms.save(shard)
  }

  /** Adds saved documents to unused slots. `documents`: by position in the part; undefined for those to omit. */
  restoreDocuments(saved: SavedDocuments, documents: readonly (SearchDocument | undefined)[]): void {
    const { start, providers, vectors, hasTools } = saved
    this.vectors.set(start, vectors)
    this.providers.set(providers, start)
    for (const [i, document] of documents.entries()) {
      if (document === undefined) this.#documents[start + i] = undefined
      else this.#setColumns(start + i, document)
      if (hasTools[i] === 1) this.#setTools(start + i, document?.tools)
    }
  }

  restoreTerms(saved: SavedTerms): void {
    this.terms.restore(saved, this.flags)
  }

  /** Returns the factor of each document's score on a day. Recomputed when the day changes. */
  standings(day: number): Uint8Array {
    if (day !== this.#day) {
      for (let slot = 0; slot < this.slotsEnd; slot += 1) {
        const hasDeveloper = ((this.flags[slot] ?? 0) & DEVELOPER) !== 0
        this.kernel.standings[slot] = standingOf(this.kernel.registeredAtMs[slot] ?? 0, hasDeveloper, day)
      }
      this.#day = day
    }
    return this.kernel.standings
  }

  /** Latest activity of any document, milliseconds since 1970; 0 if there is none. */
  newestMs(): number {
    let newest = 0
    for (let slot = 0; slot < this.slotsEnd; slot += 1) {
      if (this.flags[slot] !== 0) newest = Math.max(newest, this.lastActiveMs[slot] ?? 0)
    }
    return newest
  }

  #setTerms(slot: number, document: SearchDocument): void {
    const { terms } = this
    const sums = this.#sums
    // Reading the document may throw, so it comes before any change.
    const values = FIELDS.map((field) => field.values(document))
    const whole = wholeTerms(document)
    FIELDS.forEach((field, at) => {
      eachWord(values[at] ?? [], (word) => sums.add(terms.numberOf(word)))
      sums.endField(field)
    })
    sums.drain((number, payload) => terms.set(number, slot, payload))
    for (const term of whole) terms.set(terms.numberOf(term), slot, 0)
  }

  #deleteTerms(slot: number, old: ReadonlySet<string>, kept: ReadonlySet<string>): void {
    for (const term of old) if (!kept.has(term)) this.terms.delete(term, slot)
  }
}

/** Returns the texts from which the vector of a document is computed. */
const textsOf = ({ name, summary, tags, capabilityWords }: SearchDocument): string[] => [
  name,
  summary,
  ...tags,
  ...capabilityWords,
]
