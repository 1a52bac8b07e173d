import { type DeveloperId, type EntityId, type Entry, firstHashByteOf, recordIn } from '@rollcall/protocol'
import { WideMap } from '@rollcall/utils'

/**
 * Live entities by developer, based on the developer proofs in their records. A developer with a live entity exists
 * even without a record of its own. This is computed from the state, so two nodes cannot create the same developer
 * twice (N2).
 */
export class OwnedIndex {
  readonly #owned = new WideMap<DeveloperId, Set<EntityId>>(firstHashByteOf)

  add(entry: Entry): void {
    const developer = recordIn(entry)?.developerId
    if (developer !== undefined)
      this.#owned.set(developer, (this.#owned.get(developer) ?? new Set<EntityId>()).add(entry.id))
  }

  remove(entry: Entry): void {
    const developer = recordIn(entry)?.developerId
    if (developer === undefined) return
    const owned = this.#owned.get(developer)
    owned?.delete(entry.id)
    if (owned?.size === 0) this.#owned.delete(developer)
  }

  entities(id: DeveloperId): ReadonlySet<EntityId> {
    return this.#owned.get(id) ?? NONE
  }
}

const NONE: ReadonlySet<EntityId> = new Set()
