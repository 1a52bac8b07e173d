/** Keeps the search index and the lists in sync with the state. */
import type { Clock, EntityState, RegistryState } from '@rollcall/core'
import { type EntityId, type EntityRecord, equalBytes, firstHashByteOf } from '@rollcall/protocol'
import { type SavedDocuments, SearchIndex } from '@rollcall/search'
import { WideMap } from '@rollcall/utils'
import { inSlices } from '../engine/slices.ts'
import { documentOf, RecordDocument } from './document.ts'
import { Listing } from './listing.ts'
import type { SavedIndex, SavedIndexPart } from './saved-index.ts'

const HASH_BYTES = 32
/** Of the 32 digits of an id. A few hundred of a million ids have the others in common. */
const DIGITS_IN_GROUP = 29
/** Time after which other work runs. Texts differ too much in length for a fixed number of them. */
const SLICE_MS = 10
/** Entities after which other work runs, also if the clock stands still. */
const SLICE_ENTITIES = 500

export class Projection {
  readonly index: SearchIndex
  readonly listing: Listing
  readonly #state: RegistryState
  /** False until `restore` or `build` begins. Both read the current state, and `restore` needs an empty index. */
  #isBegun = false
  #isBuilt = false
  #isStopped = false
  /** Set at the end of `build`, which reads all tools until then. */
  #clock: Clock | undefined
  #isReadScheduled = false
  /** Records of restored documents that are not in the listing yet. */
  #unlisted = new WideMap<EntityId, EntityRecord>(firstHashByteOf)
  /** Entities that changed during `restore`. */
  #changed: Set<EntityId> | undefined

  /**
   * `wordVectors`: the table by which search finds entities by meaning; without it, by words only. `onTerm`: receives the ids and
   * terms that enter the index.
   */
  constructor(state: RegistryState, wordVectors?: Uint8Array, onTerm?: (term: string) => void) {
    this.#state = state
    this.index = new SearchIndex(wordVectors, onTerm)
    this.listing = new Listing(state)
  }

  /** Updates the documents of these entities. */
  refresh(ids: Iterable<EntityId>): void {
    if (!this.#isBegun) return
    for (const id of ids) {
      if (this.#changed === undefined) this.#refresh(id, this.#state.entities.get(id))
      else this.#changed.add(id)
    }
    if (this.#clock !== undefined && !this.#isReadScheduled) this.#keepReadingTools(this.#clock)
  }

  /** Usual lists of tools are indexed at once, long ones between other work. */
  #keepReadingTools(clock: Clock): void {
    this.#isReadScheduled = this.#readTools(clock)
    if (this.#isReadScheduled) clock.schedule(0, () => this.#keepReadingTools(clock))
  }

  /** Indexes tools for one slice of time. Returns true if more may be left. */
  #readTools(clock: Clock): boolean {
    if (this.#isStopped || !this.index.readTools()) return false
    const endMs = clock.monotonicMs() + SLICE_MS
    while (clock.monotonicMs() < endMs) if (!this.index.readTools()) return false
    return true
  }

  /** False until all restored entities are indexed. */
  get isBuilt(): boolean {
    return this.#isBuilt
  }

  /** Adds the documents of a saved index that have not changed since. Throws, without any of them, if it is damaged. */
  async restore(saved: SavedIndex, clock: Clock): Promise<void> {
    const changed = new Set<EntityId>()
    this.#changed = changed
    this.#isBegun = true
    try {
      for await (const part of saved.read(this.index.sample())) {
        if (this.#isStopped) return
        if (part.kind === 'terms') this.index.restoreTerms(part)
        else this.#restoreDocuments(part, part.hashes)
      }
    } catch (error) {
      this.index.clear()
      this.#unlisted = new WideMap(firstHashByteOf)
      throw error
    } finally {
      this.#changed = undefined
      await inSlices(clock, changed, (id) => this.#refresh(id, this.#state.entities.get(id)))
    }
  }

  /** Yields the index for `restore`. No entity may change meanwhile. */
  *save(): Generator<SavedIndexPart> {
    for (const part of this.index.save()) {
      if (part.kind === 'terms') yield part
      else {
        const hashes = new Uint8Array(part.ids.length * HASH_BYTES)
        for (const [i, id] of part.ids.entries()) {
          const entity = id && this.#state.entities.get(id)
          if (entity !== undefined) hashes.set(entity.item.hash, i * HASH_BYTES)
        }
        yield { ...part, hashes }
      }
    }
  }

  /** Lists all restored entities and indexes those without a document, while `refresh` indexes new changes. */
  async build(clock: Clock): Promise<void> {
    this.#isBegun = true
    // The listing takes ids fastest in their order. Sorting all at once would block the node.
    const groups = new Map<string, EntityId[]>()
    await inSlices(clock, this.#state.entities.keys(), (id) => {
      const beginning = id.slice(0, -DIGITS_IN_GROUP)
      const group = groups.get(beginning)
      if (group === undefined) groups.set(beginning, [id])
      else group.push(id)
    })
    let [left, endMs] = [SLICE_ENTITIES, clock.monotonicMs() + SLICE_MS]
    for (const id of this.#untilStopped(inOrder(groups))) {
      this.#listAndIndex(id)
      if (--left > 0 && clock.monotonicMs() < endMs) continue
      await pause(clock)
      left = SLICE_ENTITIES
      endMs = clock.monotonicMs() + SLICE_MS
    }
    while (this.#readTools(clock)) await pause(clock)
    this.#clock = clock
    this.#isBuilt = !this.#isStopped
  }

  /** Ends `build` early. */
  stop(): void {
    this.#isStopped = true
  }

  /** Adds the documents that have not changed. */
  #restoreDocuments(part: SavedDocuments, hashes: Uint8Array): void {
    const documents = part.ids.map((id, i) => {
      const entity = id && this.#state.entities.get(id)
      const hash = hashes.subarray(i * HASH_BYTES, (i + 1) * HASH_BYTES)
      return entity && equalBytes(entity.item.hash, hash) ? documentOf(this.#state, entity) : undefined
    })
    this.index.restoreDocuments(part, documents)
    for (const document of documents) if (document !== undefined) this.#unlisted.set(document.id, document.record)
  }

  /** Lists an entity, and indexes it unless its document was restored. */
  #listAndIndex(id: EntityId): void {
    const restored = this.#unlisted.get(id)
    if (restored === undefined) this.#refresh(id, this.#state.entities.get(id))
    else {
      this.#unlisted.delete(id)
      this.listing.replace(id, undefined, restored)
    }
  }

  /** Ends early when the node stops. */
  *#untilStopped<T>(items: Iterable<T>): Generator<T> {
    for (const item of items) {
      if (this.#isStopped) return
      yield item
    }
  }

  get termCount(): number {
    return this.index.termCount
  }

  /** Yields the ids and terms of all entities (F2). */
  terms(): Iterable<string> {
    return this.#untilStopped(this.index.terms())
  }

  #refresh(id: EntityId, entity: EntityState | undefined): void {
    const document = entity === undefined ? undefined : documentOf(this.#state, entity)
    const known = this.index.document(id)
    const listed = this.#unlisted.delete(id) || !(known instanceof RecordDocument) ? undefined : known.record
    this.listing.replace(id, listed, document?.record)
    this.listing.setTombstone(id, entity?.entry.kind === 'tombstone')
    // Developers and tombstones have no document.
    if (document === undefined) this.index.remove(id)
    // If the record is unchanged, only status, time and suspicion need an update.
    else if (known instanceof RecordDocument && known.record === document.record)
      this.index.setStatus(id, document.status, document.lastActiveMs, document.isSuspect)
    else this.index.put(document)
  }
}

const pause = (clock: Clock): Promise<void> => new Promise((resolve) => clock.schedule(0, resolve))

/** Yields the ids of all groups in order. */
function* inOrder(groups: ReadonlyMap<string, EntityId[]>): Generator<EntityId> {
  for (const beginning of [...groups.keys()].sort()) yield* groups.get(beginning)?.sort() ?? []
}
