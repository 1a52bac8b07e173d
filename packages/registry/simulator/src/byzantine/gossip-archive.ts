import {
  type Beat,
  type Delta,
  decodeTransitions,
  type EntityId,
  type EntityRecord,
  openEnvelope,
  type Tombstone,
} from '@rollcall/protocol'
import type { SentMessage } from '../network/sim-network.ts'

const BEATS_MAX = 8

/** Collects the gossip seen by an attacker, by entity. */
export class GossipArchive {
  readonly records: Map<EntityId, EntityRecord> = new Map()
  /** Last gossiped beats of every entity. */
  readonly beats: Map<EntityId, readonly Beat[]> = new Map()
  readonly tombstones: Map<EntityId, Tombstone> = new Map()
  #read = 0

  /** Adds the messages sent since the last call. */
  read(sent: readonly SentMessage[]): void {
    for (const { bytes } of sent.slice(this.#read)) for (const delta of deltasOf(bytes)) this.#add(delta)
    this.#read = sent.length
  }

  #add(delta: Delta): void {
    const entry = delta.kind === 'entry' ? delta.entry : undefined
    if (entry?.kind === 'tombstone') this.tombstones.set(entry.id, entry)
    if (entry?.kind === 'record') this.records.set(entry.id, entry)
    if (delta.kind === 'beat')
      this.beats.set(delta.id, [...(this.beats.get(delta.id) ?? []), delta.beat].slice(-BEATS_MAX))
  }
}

export const deltasOf = (message: Uint8Array): readonly Delta[] => {
  const envelope = openEnvelope(message)
  if (!envelope.ok || envelope.value.type !== 'transitions') return []
  const transitions = decodeTransitions(envelope.value.payload, envelope.value.origin)
  return transitions.ok ? transitions.value.deltas : []
}
