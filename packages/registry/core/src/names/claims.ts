/**
 * Claims on handles, on display names and on full names. If several live records claim the same, the earliest claim
 * wins, then the least id. The result depends only on the state, so all nodes agree after a split. The next claim takes
 * over when the holder is deregistered (N1).
 */
import {
  compareText,
  type DeveloperId,
  type EntityId,
  type EntityRecord,
  foldHandle,
  foldText,
} from '@rollcall/protocol'
import { WideMap } from '@rollcall/utils'

/** `name`: display name of an entity. `full_name`: name bound by its developer, below the developer's handle. */
export type ClaimKind = 'handle' | 'name' | 'full_name'

export interface Claim {
  readonly kind: ClaimKind
  /** Developer to whom the name belongs; undefined for handles. */
  readonly developer: DeveloperId | undefined
  readonly text: string
  /** Time of the operation that made the claim. */
  readonly timeMs: number
  /** Identifies the claimed name among claims of all kinds. */
  readonly key: string
}

export const handleKey = (handle: string): string => `@${foldHandle(handle)}`
export const nameKey = (developer: DeveloperId, name: string): string => `${developer} ${foldText(name)}`
export const fullNameKey = (developer: DeveloperId, name: string): string => `${developer}/${name}`

/** The only claim on a key. Most keys have one, and a map for each would take 200 bytes more. */
interface Sole {
  readonly holder: EntityId
  readonly timeMs: number
}

interface Contested {
  readonly times: Map<EntityId, number>
  /** Undefined until the next read, after the previous holder changed its claim. */
  holder: EntityId | undefined
}

/** Keeps the holder of each key, because thousands of entities can claim one name. */
export class ClaimIndex {
  readonly #claimants = new WideMap<string, Sole | Contested>()

  add(id: EntityId, claims: readonly Claim[]): void {
    for (const { key, timeMs } of claims) {
      const known = this.#claimants.get(key)
      if (known === undefined) {
        this.#claimants.set(key, { holder: id, timeMs })
        continue
      }
      const times = 'times' in known ? known.times : new Map([[known.holder, known.timeMs]])
      times.set(id, timeMs)
      const holder = known.holder !== undefined && isEarlier(times, id, known.holder) ? id : known.holder
      this.#claimants.set(key, { times, holder })
    }
  }

  remove(id: EntityId, claims: readonly Claim[]): void {
    for (const { key } of claims) {
      const known = this.#claimants.get(key)
      if (known === undefined || !this.has(key, id)) continue
      if ('times' in known && known.times.size > 1) {
        known.times.delete(id)
        if (known.holder === id) known.holder = undefined
      } else this.#claimants.delete(key)
    }
  }

  holder(key: string): EntityId | undefined {
    const known = this.#claimants.get(key)
    if (known === undefined || !('times' in known)) return known?.holder
    const { times } = known
    known.holder ??= [...times.keys()].reduce((held, id) => (isEarlier(times, id, held) ? id : held))
    return known.holder
  }

  has(key: string, id: EntityId): boolean {
    const known = this.#claimants.get(key)
    return known !== undefined && ('times' in known ? known.times.has(id) : known.holder === id)
  }
}

/** Compares the claims of two claimants. */
const isEarlier = (times: ReadonlyMap<EntityId, number>, id: EntityId, other: EntityId): boolean =>
  ((times.get(id) ?? 0) - (times.get(other) ?? 0) || compareText(id, other)) < 0

/** Returns the holder of the entity's display name among the entities of its developer (N4). */
export const nameHolder = (claims: ClaimIndex, record: EntityRecord): EntityId | undefined =>
  record.developerId && claims.holder(nameKey(record.developerId, record.name))
