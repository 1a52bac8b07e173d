/** Data of store format 1 that cannot become a valid entry. It stays in force on this node and is never sent. */
import { decodeWith, type EntityId, type Entry, ok, type Result } from '@rollcall/protocol'
import { standing } from './merge/order.ts'

export class Inherited {
  /** Times of deregistrations without a signature. */
  readonly #graves = new Map<EntityId, number>()

  /** Number of entities and developers with such data. */
  get size(): number {
    return this.#graves.size
  }

  /** Number of deregistrations among them. */
  get graves(): number {
    return this.#graves.size
  }

  /** Reads a row of the table `inherited`. */
  restore(id: EntityId, row: Uint8Array): Result<undefined> {
    const endsAtMs = decodeWith('inherited row', row, 64, (reader) => reader.uint('time of the deregistration'))
    if (!endsAtMs.ok) return endsAtMs
    this.#graves.set(id, endsAtMs.value)
    return ok(undefined)
  }

  /** Returns true if an inherited deregistration ends the entry. */
  ends(entry: Entry): boolean {
    return standing(entry).timeMs <= (this.#graves.get(entry.id) ?? -1)
  }

  /** Returns the entry as this node shows it. The bytes stay the same, because they are replicated. */
  apply(entry: Entry): Entry {
    return entry
  }
}
