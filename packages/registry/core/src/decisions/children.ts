/** The children that the rules of this node hold, and their places (P15a). `ClusterTokens` decides which of them count. */
import { CHILD_LIMITS, type ChildRule, decodeChild, type SignedChild } from '@rollcall/protocol'

/** One change of a rule. */
export interface HeldChild {
  readonly child: SignedChild
  readonly place: string
  readonly isRevoked: boolean
}

export const mayBeDropped = ({ grant }: SignedChild, nowMs: number): boolean =>
  grant.expiresAtMs + CHILD_LIMITS.keptMs <= nowMs

export class Children {
  readonly #byId = new Map<string, readonly HeldChild[]>()
  readonly #byPlace = new Map<string, readonly HeldChild[]>()

  add({ bytes, place, isRevoked }: ChildRule): void {
    const child = decodeChild(bytes)
    if (!child.ok) return
    const held = { child: child.value, place, isRevoked }
    this.#byId.set(child.value.id, [...this.#changesOf(child.value.id), held])
    this.#byPlace.set(place, [...(this.#byPlace.get(place) ?? []), held])
  }

  /** Forgets a change that another one has replaced. */
  drop({ bytes, place, isRevoked }: ChildRule): void {
    const child = decodeChild(bytes)
    if (!child.ok) return
    const { id, hash } = child.value
    const held = this.#changesOf(id).find(
      (one) => one.child.hash === hash && one.place === place && one.isRevoked === isRevoked,
    )
    remove(this.#byId, id, held)
    remove(this.#byPlace, place, held)
  }

  has(id: string): boolean {
    return this.#byId.has(id)
  }

  /** Returns undefined also if two children claim the id, because each could use the accounts of the other. */
  get(id: string): HeldChild | undefined {
    const changes = this.#changesOf(id)
    const [first] = changes
    return changes.every(({ child }) => child.hash === first?.child.hash) ? first : undefined
  }

  isRevoked(id: string): boolean {
    return this.#changesOf(id).some(({ isRevoked }) => isRevoked)
  }

  ids(): readonly string[] {
    return [...this.#byId.keys()]
  }

  /** Returns the place for a new child, or undefined if the cluster has no room. */
  placeFor({ id }: SignedChild, nowMs: number): string | undefined {
    for (const [place, changes] of this.#byPlace)
      if (changes.every(({ child }) => mayBeDropped(child, nowMs))) return place
    // A place keeps the name of its first child, and a parent could bring that id again.
    return this.#byPlace.size < CHILD_LIMITS.placesMax && !this.#byPlace.has(id) ? id : undefined
  }

  #changesOf(id: string): readonly HeldChild[] {
    return this.#byId.get(id) ?? []
  }
}

const remove = (groups: Map<string, readonly HeldChild[]>, key: string, held: HeldChild | undefined): void => {
  const rest = (groups.get(key) ?? []).filter((one) => one !== held)
  if (rest.length > 0) groups.set(key, rest)
  else groups.delete(key)
}
