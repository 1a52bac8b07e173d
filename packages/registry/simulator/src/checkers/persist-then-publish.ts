import { merge, readBeatRow, type Topic } from '@rollcall/core'
import { type BeatDelta, decodeTransitions, openEnvelope, recordIn, utf8 } from '@rollcall/protocol'
import { entryOnDisk } from '../world/entries.ts'
import type { SimNode } from '../world/sim-node.ts'
import type { World } from '../world/world.ts'
import type { Checker, CheckerKind } from './checker.ts'

/** Checks that the store contains a transition, or one that supersedes it, before the node publishes it. */
class PersistThenPublish implements Checker {
  readonly name = persistThenPublish.name
  readonly #world: World

  constructor(world: World) {
    this.#world = world
  }

  published(node: SimNode, topic: Topic, message: Uint8Array): void {
    if (topic !== 'rollcall/transitions/1') return
    const envelope = openEnvelope(message)
    const transitions = envelope.ok ? decodeTransitions(envelope.value.payload, envelope.value.origin) : envelope
    if (!transitions.ok) return this.#world.fail(this.name, `${node.name} published an undecodable message`)
    for (const delta of transitions.value.deltas) {
      if (delta.kind === 'silence' || delta.kind === 'suspicion') continue
      const onDisk = entryOnDisk(node, delta.id)
      // Another operation may supersede a beat that waits for its batch.
      if (
        delta.kind === 'beat' &&
        (recordIn(onDisk) === undefined || isBeatOnDisk(node, delta) || isEnded(node, delta))
      )
        continue
      if (delta.kind !== 'beat' && onDisk !== undefined && merge(onDisk, delta.entry) === onDisk) continue
      this.#world.fail(
        this.name,
        `${node.name} published a ${delta.kind} of ${this.#world.trace.of(delta.id)} that is not in its store`,
      )
    }
  }
}

/** Returns true if the store contains this beat or a later one. */
const isBeatOnDisk = (node: SimNode, { id, beat }: BeatDelta): boolean => {
  const row = node.disk.get('beat', utf8(id))
  const stored = row === undefined ? undefined : readBeatRow(row)
  return stored?.ok === true && stored.value.gossiped.timeMs >= beat.timeMs
}

/** Returns true if another registration replaced that of the beat. The node then drops the beat from its store (L1). */
const isEnded = (node: SimNode, { id, beat }: BeatDelta): boolean =>
  (node.runtime?.inside.state.entities.get(id)?.live.silenceMs ?? -1) >= beat.timeMs

export const persistThenPublish: CheckerKind = {
  name: 'persist-then-publish',
  rule: 'S5: a node stores a transition before it publishes it.',
  make: (world) => new PersistThenPublish(world),
}
