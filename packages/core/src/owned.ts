import { type DeveloperId, developerIdOfProof, type EntityId, type Entry, firstHashByteOf } from '@rollcall/protocol'
import { WideMap } from '@rollcall/utils'
import { developerProofOf } from './kinds/index.ts'

/**
 * Live entities by developer, based on the developer proofs in their records. A developer with a live entity exists
 * even without a record of its own. This is computed from the state, so two nodes cannot create the same developer
 * twice (N2).
 */
export class OwnedIndex {
  readonly #owned = new WideMap<DeveloperId, { readonly publicKey: Uint8Array; readonly entities: Set<EntityId> }>(
    firstHashByteOf,
  )

  add(entry: Entry): void {
    const proof = developerProofOf(entry)
    if (proof === undefined) return
    const id = developerIdOfProof(proof)
    const owned = this.#owned.get(id) ?? { publicKey: proof.publicKey, entities: new Set<EntityId>() }
    owned.entities.add(entry.id)
    this.#owned.set(id, owned)
  }

  remove(entry: Entry): void {
    const proof = developerProofOf(entry)
    const id = proof === undefined ? undefined : developerIdOfProof(proof)
    const owned = id === undefined ? undefined : this.#owned.get(id)
    if (id === undefined || owned === undefined) return
    owned.entities.delete(entry.id)
    if (owned.entities.size === 0) this.#owned.delete(id)
  }

  entities(id: DeveloperId): ReadonlySet<EntityId> {
    return this.#owned.get(id)?.entities ?? NONE
  }

  /** Returns the public key of a developer from the proof of a live entity. */
  publicKey(id: DeveloperId): Uint8Array | undefined {
    return this.#owned.get(id)?.publicKey
  }
}

const NONE: ReadonlySet<EntityId> = new Set()
