import { type ListedItem, listed, purgeIntervalMs, type RegistryState } from '@rollcall/core'
import { base16, type EntityId, equalBytes, type NodeId } from '@rollcall/protocol'

const REMEMBERED_MAX = 4_096

/**
 * Tells differences that a sync cannot repair from those that new writes cause (S3b). An entry is stuck if the second pass
 * finds the same two versions as the first, because one of the nodes rejects that of the other.
 */
export class StuckEntries {
  readonly #state: RegistryState
  readonly #peer: NodeId
  readonly #firstPass = new Set<string>()
  readonly #digestBefore: Uint8Array
  #isAnyRepeated = false
  #isPurgeInvolved = false

  constructor(state: RegistryState, peer: NodeId) {
    this.#state = state
    this.#peer = peer
    this.#digestBefore = state.items.fingerprint()
  }

  /** Judges a sync after which the digests still differ. Neither a repair nor a write explains that if nothing changed. */
  get isAnyStuck(): boolean {
    const isUnchanged = this.#firstPass.size === 0 && equalBytes(this.#digestBefore, this.#state.items.fingerprint())
    return this.#isAnyRepeated || (isUnchanged && !this.#isPurgeInvolved)
  }

  /** Records a difference before its repair. */
  note(id: EntityId, theirs: ListedItem | undefined, { isSecondPass }: { readonly isSecondPass: boolean }): void {
    if (!isSecondPass && this.#firstPass.size >= REMEMBERED_MAX) return
    const item = this.#state.entities.get(id)?.item
    const versions = [item && listed(item), theirs]
    if (versions.some((version) => version !== undefined && this.#isBeingPurged(version))) {
      this.#isPurgeInvolved = true
      return
    }
    const key = `${id} ${versions.map((version) => version && base16(version.hash))}`
    if (isSecondPass) this.#isAnyRepeated ||= this.#firstPass.has(key)
    else this.#firstPass.add(key)
  }

  /** One node reaches a cutoff a moment before the other. */
  #isBeingPurged({ timeMs }: ListedItem): boolean {
    const { dormant, members, settings } = this.#state
    const fromMs = Math.min(dormant.purgedMs, members.get(this.#peer)?.report?.purgedMs ?? 0)
    const marginMs = purgeIntervalMs(settings)
    return dormant.cutoffMs > 0 && timeMs >= fromMs - marginMs && timeMs < dormant.cutoffMs + marginMs
  }
}
