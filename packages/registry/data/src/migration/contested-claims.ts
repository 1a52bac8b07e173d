/**
 * Finds the names whose holder a conversion would change. Format 1 ordered claims by the clocks of nodes. Later formats
 * order them by the signed times, which come from the clocks of the owners.
 */
import { claimsOf, fullNameKey, handleKey, nameKey, type Overlay } from '@rollcall/core'
import { compareText, type EntityId, type Entry, recordIn } from '@rollcall/protocol'
import type { OldRecord, Stamp } from './format1-rows.ts'

type Part = 'claim' | 'binding'

interface Claimant extends Stamp {
  readonly id: EntityId
  readonly part: Part
  /** Time of the claim as the migrated node sees it. */
  readonly timeMs: number
}

/** Times that restore the order of format 1 among the claims of an entity or developer. */
export type ClaimTimes = { [P in Part]?: number }

/** Keeps about 200 bytes per claim, less than the node needs for the entry afterwards. */
export class ContestedClaims {
  readonly #claimants = new Map<string, Claimant[]>()

  /** `isOverlaid`: the node shows the overlay in any case. */
  add(old: OldRecord, entry: Entry, overlay: Overlay, isOverlaid: boolean): void {
    const developer = recordIn(entry)?.developerId
    const note = (key: string | undefined, part: Part, stamp: Stamp | undefined): void => {
      if (key === undefined || stamp === undefined) return
      const signedMs = isOverlaid ? undefined : claimsOf(entry).find((claim) => claim.key === key)?.timeMs
      const { wallMs, counter, node } = stamp
      const claimant = { wallMs, counter, node, id: entry.id, part, timeMs: signedMs ?? wallMs }
      const known = this.#claimants.get(key)
      if (known === undefined) this.#claimants.set(key, [claimant])
      else known.push(claimant)
    }
    const { claim, binding } = overlay
    if (old.kind === 'developer') note(claim && handleKey(claim.text), 'claim', old.claim)
    note(developer && claim && nameKey(developer, claim.text), 'claim', old.claim)
    note(developer && binding && fullNameKey(developer, binding.name), 'binding', old.bindingClaim)
  }

  /** Returns the times for all claimants of names whose holder would change. */
  corrections(): ReadonlyMap<EntityId, ClaimTimes> {
    const corrections = new Map<EntityId, ClaimTimes>()
    const changed = new Set<Claimant[]>()
    // A corrected entity shows the stamps of both its claims, which can change the holder of the other one.
    for (let size = -1; size !== changed.size;) {
      size = changed.size
      for (const claimants of this.#claimants.values()) {
        if (claimants.length === 1 || changed.has(claimants)) continue
        if (keepsHolder(claimants.sort(byStamp), corrections)) continue
        changed.add(claimants)
        let timeMs = -1
        for (const { id, part, wallMs } of claimants) {
          timeMs = Math.max(timeMs + 1, wallMs)
          corrections.set(id, { ...corrections.get(id), [part]: timeMs })
        }
      }
    }
    return corrections
  }
}

const byStamp = (a: Claimant, b: Claimant): number =>
  a.wallMs - b.wallMs || a.counter - b.counter || compareText(a.node, b.node) || compareText(a.id, b.id)

const keepsHolder = ([holder, ...others]: readonly Claimant[], corrected: ReadonlyMap<EntityId, unknown>): boolean => {
  const timeOf = ({ id, wallMs, timeMs }: Claimant): number => (corrected.has(id) ? wallMs : timeMs)
  return others.every((other) => holder && (timeOf(holder) - timeOf(other) || compareText(holder.id, other.id)) < 0)
}
