import { type EntityState, type RegistryInput, unitsOf } from '@rollcall/core'
import type { EntityId } from '@rollcall/protocol'

/** Characters of a registration that count as another delta. Usual ones have less than a thousand. */
const CHARS_PER_DELTA = 4 * 1024

/**
 * Returns the number of short deltas whose processing takes as long as the event. Each change parses all operations of an
 * entry again, which can have 200 kB. Other events of clients return 0.
 */
export const workOf = (
  event: RegistryInput,
  entities: { get(id: EntityId): Pick<EntityState, 'entry'> | undefined },
): number => {
  switch (event.type) {
    case 'deltas':
      return event.deltas.reduce((sum, delta) => sum + (delta.kind === 'entry' ? unitsOf(delta.entry) : 1), 0)
    case 'connections':
      return event.changes.length
    case 'rules':
      return event.rules.length
    case 'register':
      return Math.floor(event.operation.text.length / CHARS_PER_DELTA)
    case 'update':
    case 'name':
    case 'developer': {
      const entry = entities.get(event.id)?.entry
      return entry === undefined ? 0 : unitsOf(entry) - 1
    }
    default:
      return 0
  }
}
