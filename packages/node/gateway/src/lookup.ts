/**
 * Finds an entity on this node or, if it is unknown or deregistered here, on a peer (G3b).
 *
 * Caches negative results briefly. The existing SDKs retry an unknown id every five seconds without limit, and each
 * lookup queries other nodes.
 */
import type { Clock, EntityView, Registry } from '@rollcall/core'
import type { EntityId, Result } from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'

const UNKNOWN_FOR_MS = 2_000
const ABSENT: ReadonlySet<string> = new Set(['entity_not_found', 'entity_deregistered'])
const UNKNOWN_MAX = 10_000

export class Lookup {
  readonly #registry: Registry
  readonly #clock: Clock
  readonly #unknownUntilMs = new LruMap<EntityId, number>(UNKNOWN_MAX)

  constructor(registry: Registry, clock: Clock) {
    this.#registry = registry
    this.#clock = clock
  }

  async find(id: EntityId, consistency: 'local' | 'fresh'): Promise<Result<EntityView>> {
    const known = await this.#registry.entities.get(id, consistency)
    if (known.ok || !ABSENT.has(known.code)) return known
    if ((this.#unknownUntilMs.get(id) ?? 0) > this.#clock.monotonicMs()) return known
    const located = await this.#registry.entities.locate(id)
    // A deregistration ends the session of an agent for good, also if its owner registered it again a moment ago.
    if (located.ok || located.code !== 'entity_not_found') this.#unknownUntilMs.delete(id)
    else this.#unknownUntilMs.set(id, this.#clock.monotonicMs() + UNKNOWN_FOR_MS)
    return located
  }
}
