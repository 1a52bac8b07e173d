import { type RegistryState, type RestoredEntry, restoreEntry, unitsOf } from '@rollcall/core'
import { type EntityId, formatOf } from '@rollcall/protocol'

/** Restores entries up to the entry limit (B3). Entries that never sent a heartbeat are left out first. */
export class BoundedEntries {
  readonly #state: RegistryState
  readonly #unused: EntityId[] = []
  leftOut = 0

  constructor(state: RegistryState) {
    this.#state = state
  }

  add(row: RestoredEntry, nodeMs: number): void {
    const { entry, beat } = row.delta
    const isUnused = formatOf(entry).hasBeats && row.beat === undefined && beat === undefined
    while (!isUnused && !this.#fits(row)) {
      const last = this.#unused.pop()
      if (last === undefined) break
      this.#state.remove(last)
      this.leftOut++
    }
    if (!this.#fits(row)) {
      this.leftOut++
      return
    }
    restoreEntry(this.#state, row, nodeMs)
    if (isUnused) this.#unused.push(entry.id)
  }

  #fits({ delta }: RestoredEntry): boolean {
    return (
      this.#state.units + unitsOf(delta.entry) + this.#state.contents.growth(delta.entry, 'node') <=
      this.#state.settings.entitiesMax
    )
  }
}
