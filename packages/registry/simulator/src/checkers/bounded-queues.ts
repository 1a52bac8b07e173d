import { LIMITS } from '@rollcall/protocol'
import type { World } from '../world/world.ts'
import type { Checker, CheckerKind } from './checker.ts'

/** Checks the size of the inbox, the member table and the list of early silences. */
class BoundedQueues implements Checker {
  readonly name = boundedQueues.name
  readonly #world: World

  constructor(world: World) {
    this.#world = world
  }

  second(): void {
    const { inboxMax } = this.#world.settings
    for (const { runtime, name } of this.#world.nodes) {
      if (runtime === undefined) continue
      const { state, inboxLength } = runtime.inside
      const found = { inbox: inboxLength(), members: state.members.size, earlySilences: state.earlySilences.size }
      // The inbox consists of three queues, one of which reserves extra room for heartbeats. An entity has at most one early silence.
      const caps = { inbox: 4 * inboxMax, members: LIMITS.membersMax, earlySilences: state.entities.size }
      for (const queue of ['inbox', 'members', 'earlySilences'] as const) {
        if (found[queue] <= caps[queue]) continue
        this.#world.fail(this.name, `${queue} of ${name} has ${found[queue]} items, limit ${caps[queue]}`)
      }
    }
  }
}

export const boundedQueues: CheckerKind = {
  name: 'bounded-queues',
  rule: 'Every queue of a node stays within its limit.',
  make: (world) => new BoundedQueues(world),
}
