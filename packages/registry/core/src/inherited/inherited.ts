/** Data of store format 1 that cannot become a valid entry. It stays in force on this node and is never sent. */
import { type EntityId, type Entry, ok, type Result } from '@rollcall/protocol'
import { standing } from '../merge/order.ts'
import { withOverlay } from './inherited-overlay.ts'
import { type InheritedRow, type Overlay, readInheritedRow } from './inherited-row.ts'

export { INHERITED_FIELDS } from './inherited-overlay.ts'
export * from './inherited-row.ts'

export class Inherited {
  readonly #ends = new Map<EntityId, NonNullable<InheritedRow['endsAtMs']>>()
  readonly #overlays = new Map<EntityId, Overlay>()
  /** Ids whose deregistration has no tombstone. */
  readonly #graves = new Set<EntityId>()
  /** Registrations up to this time are from format 1, in which unused ones did not expire (B2). */
  keepsUntilMs = 0

  /** Number of entities and developers with such data. It falls when their owners register them again. */
  get size(): number {
    return this.#graves.size + this.#overlays.size
  }

  /** Number of deregistrations among them. */
  get graves(): number {
    return this.#graves.size
  }

  /** Reads a row of the table `inherited`. */
  restore(id: EntityId, value: Uint8Array): Result<undefined> {
    const row = readInheritedRow(value)
    if (!row.ok) return row
    const { endsAtMs, overlay, isGrave, keepsUntilMs = 0 } = row.value
    if (endsAtMs !== undefined) this.#ends.set(id, endsAtMs)
    if (overlay !== undefined) this.#overlays.set(id, overlay)
    if (isGrave === true) this.#graves.add(id)
    this.keepsUntilMs = Math.max(this.keepsUntilMs, keepsUntilMs)
    return ok(undefined)
  }

  /** Returns true if an inherited deregistration ends the entry. */
  ends(entry: Entry): boolean {
    const ends = this.#ends.get(entry.id)
    if (ends === undefined) return false
    // A tombstone is the signed form of a grave, and nodes that hold it would otherwise differ forever.
    if (entry.kind === 'tombstone' && this.#graves.has(entry.id)) return false
    const { form, timeMs } = standing(entry)
    return timeMs <= (ends[form] ?? -1)
  }

  /** Returns true if a registration never expires as unused. */
  keeps(entry: Entry): boolean {
    return standing(entry).timeMs <= this.keepsUntilMs
  }

  /** Returns true if the entry only stands in for an inherited registration. It has no valid signature. */
  isLocal(entry: Entry): boolean {
    return this.#overlays.size > 0 && this.#overlayOf(entry)?.isLocal === true
  }

  /** Returns the entry as this node shows it. The bytes stay the same, because they are replicated. */
  apply(entry: Entry): Entry {
    if (this.size === 0) return entry
    const overlay = this.#overlayOf(entry)
    if (overlay !== undefined) return withOverlay(entry, overlay)
    this.#overlays.delete(entry.id)
    if (entry.kind !== 'tombstone') this.#graves.delete(entry.id)
    return entry
  }

  #overlayOf(entry: Entry): Overlay | undefined {
    const overlay = this.#overlays.get(entry.id)
    if (overlay === undefined) return undefined
    const { form, timeMs } = standing(entry)
    return form === overlay.form && timeMs === overlay.registeredAtMs ? overlay : undefined
  }
}
