/**
 * Representation of an entry in anti-entropy (S1a): its key and a hash of the replicated state. Local state such as
 * heartbeats and health is excluded, so nodes with equal entries have equal digests.
 */
import { copyToSlab, type EntityId, type Entry, entryBytes, hashEncoded } from '@rollcall/protocol'
import { newestOperationMs } from '../kinds/index.ts'
import { HASH_BYTES } from '../sync/sum.ts'

export class Item {
  readonly id: EntityId
  /** Time of the latest operation. */
  readonly timeMs: number
  /** Position of the hash in shared memory. A view for each item would take more memory than the hash. */
  readonly #slab: ArrayBufferLike
  readonly #start: number

  constructor(id: EntityId, timeMs: number, hash: Uint8Array) {
    const { buffer, byteOffset } = copyToSlab(hash)
    this.id = id
    this.timeMs = timeMs
    this.#slab = buffer
    this.#start = byteOffset
  }

  get hash(): Uint8Array {
    return new Uint8Array(this.#slab, this.#start, HASH_BYTES)
  }
}

const DOMAIN = 'rollcall/item/1'

export const itemHash = (entry: Entry): Uint8Array => hashEncoded([DOMAIN, entry.id, entryBytes(entry)])

export const itemOf = (entry: Entry): Item => new Item(entry.id, newestOperationMs(entry), itemHash(entry))
