/**
 * Claims on handles, on display names and on full names. If several live records claim the same, the earliest claim
 * wins, then the least id. The result depends only on the state, so all nodes agree after a split. The next claim takes
 * over when the holder is deregistered (N1).
 */
import { compareText, type DeveloperId, developerIdOfProof, type EntityId, type EntityRecord } from '@rollcall/protocol'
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

export const handleKey = (handle: string): string => `@${handle}`
export const nameKey = (developer: DeveloperId, name: string): string => `${developer} ${name}`
export const fullNameKey = (developer: DeveloperId, name: string): string => `${developer}/${name}`

interface Claimants {
  readonly times: Map<EntityId, number>
  /** Undefined until the next read, after the previous holder changed its claim. */
  holder: EntityId | undefined
}

/** Keeps the holder of each key, because thousands of entities can claim one name. */
export class ClaimIndex {
  readonly #claimants = new WideMap<string, Claimants>()

  add(id: EntityId, claims: readonly Claim[]): void {
    for (const { key, timeMs } of claims) {
      const claimants = this.#claimants.get(key)
      if (claimants === undefined) {
        this.#claimants.set(key, { times: new Map([[id, timeMs]]), holder: id })
        continue
      }
      const { times, holder } = claimants
      times.set(id, timeMs)
      if (holder !== undefined && isEarlier(times, id, holder)) claimants.holder = id
    }
  }

  remove(id: EntityId, claims: readonly Claim[]): void {
    for (const { key } of claims) {
      const claimants = this.#claimants.get(key)
      if (claimants === undefined) continue
      claimants.times.delete(id)
      if (claimants.holder === id) claimants.holder = undefined
      if (claimants.times.size === 0) this.#claimants.delete(key)
    }
  }

  holder(key: string): EntityId | undefined {
    const claimants = this.#claimants.get(key)
    if (claimants === undefined) return undefined
    const { times } = claimants
    claimants.holder ??= [...times.keys()].reduce((held, id) => (isEarlier(times, id, held) ? id : held))
    return claimants.holder
  }

  has(key: string, id: EntityId): boolean {
    return this.#claimants.get(key)?.times.has(id) === true
  }
}

/** Compares the claims of two claimants. */
const isEarlier = (times: ReadonlyMap<EntityId, number>, id: EntityId, other: EntityId): boolean =>
  ((times.get(id) ?? 0) - (times.get(other) ?? 0) || compareText(id, other)) < 0

/** Returns the holder of the entity's display name among the entities of its developer (N4). */
export const nameHolder = (claims: ClaimIndex, record: EntityRecord): EntityId | undefined =>
  record.developerProof && claims.holder(nameKey(developerIdOfProof(record.developerProof), record.name))
