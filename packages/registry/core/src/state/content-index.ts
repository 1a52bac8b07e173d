/** The contents that records name, each kept once and only while a record names it (K2, K4). */
import {
  type Content,
  type ContentRef,
  type DeveloperId,
  type Entry,
  fillContents,
  recordIn,
  utf8,
} from '@rollcall/protocol'
import type { StoreOp } from '../ports/store.ts'

export const UNIT_BYTES = 4 * 1024

/** Returns the capacity units of a content: one for each 4 KiB that it has begun (B3). */
export const contentUnits = ({ size }: ContentRef): number => Math.ceil(size / UNIT_BYTES)

interface Held {
  readonly content: Content
  uses: number
}

export class ContentIndex {
  readonly #held = new Map<string, Held>()
  /** Uses of each content by the entities of a developer, and the units of those contents. */
  readonly #owned = new Map<DeveloperId, { readonly uses: Map<string, number>; units: number }>()
  /** Contents that were added or freed since the last step, each with true if the store has it. */
  readonly #changed = new Map<string, boolean>()
  units = 0

  get size(): number {
    return this.#held.size
  }

  get(hash: string): Content | undefined {
    return this.#held.get(hash)?.content
  }

  /** Counts the contents of an entry. It gets the copies that other records have already. */
  add(entry: Entry): void {
    const record = recordIn(entry)
    if (record?.contents === undefined) return
    fillContents(record, (hash) => this.get(hash))
    this.#count(entry, 1)
  }

  remove(entry: Entry): void {
    this.#count(entry, -1)
  }

  /** Returns the units by which the contents would grow with `entry`, for the node or for the developer of the entry. */
  growth(entry: Entry, scope: 'node' | 'developer'): number {
    const { contents = [], developerId } = recordIn(entry) ?? {}
    const known = scope === 'node' ? this.#held : developerId && this.#owned.get(developerId)?.uses
    return contents.reduce((units, slot) => (known?.has(slot.hash) === true ? units : units + contentUnits(slot)), 0)
  }

  /** Returns the units of the contents that only `entry` names, and that `next` does not. */
  freedBy(entry: Entry | undefined, next: Entry): number {
    const isKept = (hash: string): boolean => recordIn(next)?.contents?.some((slot) => slot.hash === hash) === true
    const freed = (recordIn(entry)?.contents ?? []).filter(
      ({ hash }) => this.#held.get(hash)?.uses === 1 && !isKept(hash),
    )
    return freed.reduce((units, slot) => units + contentUnits(slot), 0)
  }

  unitsOf(developer: DeveloperId): number {
    return this.#owned.get(developer)?.units ?? 0
  }

  /** Returns the writes that make the table `content` match, and forgets the changes. */
  takeWrites(): readonly StoreOp[] {
    const writes = [...this.#changed].flatMap(([hash, isStored]): StoreOp[] => {
      const content = this.get(hash)
      if (isStored === (content !== undefined)) return []
      const key = utf8(hash)
      return [
        content === undefined
          ? { kind: 'del', table: 'content', key }
          : { kind: 'put', table: 'content', key, value: utf8(content.text) },
      ]
    })
    this.forgetChanges()
    return writes
  }

  /** Call it after a start, when all contents came from the store. */
  forgetChanges(): void {
    if (this.#changed.size > 0) this.#changed.clear()
  }

  #count(entry: Entry, change: 1 | -1): void {
    const record = recordIn(entry)
    for (const { content } of record?.contents ?? []) {
      if (content === undefined) continue
      const held = this.#held.get(content.hash) ?? { content, uses: 0 }
      const wasHeld = held.uses > 0
      held.uses += change
      if (held.uses > 0) this.#held.set(content.hash, held)
      else this.#held.delete(content.hash)
      if (wasHeld !== held.uses > 0) {
        this.units += change * contentUnits(content)
        if (!this.#changed.has(content.hash)) this.#changed.set(content.hash, wasHeld)
      }
      if (record?.developerId !== undefined) this.#countFor(record.developerId, content, change)
    }
  }

  #countFor(developer: DeveloperId, content: Content, change: 1 | -1): void {
    const owned = this.#owned.get(developer) ?? { uses: new Map<string, number>(), units: 0 }
    const uses = (owned.uses.get(content.hash) ?? 0) + change
    if (uses === 0) owned.uses.delete(content.hash)
    else owned.uses.set(content.hash, uses)
    if (uses === 0 || (uses === 1 && change === 1)) owned.units += change * contentUnits(content)
    if (owned.uses.size === 0) this.#owned.delete(developer)
    else this.#owned.set(developer, owned)
  }
}
