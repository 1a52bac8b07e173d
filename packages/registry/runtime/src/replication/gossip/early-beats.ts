/**
 * Keeps heartbeats that overtook their record (G3d). They cannot be verified yet, and their next renewal is gossiped only
 * minutes later.
 */
import type { Clock, RegistryInput, RegistryState } from '@rollcall/core'
import { type BeatDelta, type EntityId, type NodeId, recordIn } from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'
import type { SignatureVerifier } from '../../engine/signature-verifier.ts'

export interface EarlyBeatsInit {
  readonly state: RegistryState
  readonly clock: Clock
  readonly signatures: SignatureVerifier
  readonly submit: (event: RegistryInput) => boolean
}

/** More than the agents that connect to all nodes during a stall of some seconds. */
const ENTITIES_MAX = 16_384
/** Senders per entity. One malicious member must not displace the heartbeat that another one sent. */
const SENDERS_MAX = 4

export class EarlyBeats {
  readonly #init: EarlyBeatsInit
  readonly #waiting = new LruMap<EntityId, { readonly atMs: number; readonly beats: Map<NodeId, BeatDelta> }>(
    ENTITIES_MAX,
  )

  constructor(init: EarlyBeatsInit) {
    this.#init = init
  }

  add(delta: BeatDelta, from: NodeId): void {
    const { id, beat } = delta
    const beats = this.#waiting.peek(id)?.beats ?? new Map<NodeId, BeatDelta>()
    const isLatest = beat.timeMs > (beats.get(from)?.beat.timeMs ?? -1)
    // The signature is a view of the whole message.
    if (isLatest && (beats.has(from) || beats.size < SENDERS_MAX))
      beats.set(from, { ...delta, beat: { ...beat, signature: beat.signature.slice() } })
    this.#waiting.set(id, { atMs: this.#init.clock.monotonicMs(), beats })
    // The record may have arrived while the other deltas of the message were verified.
    this.release([id])
  }

  /** Applies the heartbeats of those entities whose record is known now. */
  release(ids: readonly EntityId[]): void {
    if (this.#waiting.size === 0) return
    this.#expire()
    for (const id of ids) {
      const waiting = this.#waiting.peek(id)
      if (waiting === undefined || recordIn(this.#init.state.entities.get(id)?.entry) === undefined) continue
      this.#waiting.delete(id)
      for (const [from, delta] of waiting.beats) void this.#apply(delta, from)
    }
  }

  async #apply(delta: BeatDelta, from: NodeId): Promise<void> {
    const { signatures, submit } = this.#init
    if ((await signatures.verifyDelta(delta)) === 'valid')
      submit({ type: 'deltas', deltas: [delta], from, source: 'gossip' })
  }

  /** A record that is later than one interval comes by a sync or on request. */
  #expire(): void {
    const sinceMs = this.#init.clock.monotonicMs() - this.#init.state.settings.intervalMs
    for (let one = this.#waiting.oldest; one !== undefined && one.value.atMs < sinceMs; one = this.#waiting.oldest)
      this.#waiting.delete(one.key)
  }
}
