import { type EntityId, entityTypeOf } from '@rollcall/protocol'

/**
 * Returns a number that orders ids as their text does. Ids that differ late have equal numbers. Ties are frequent, and numbers
 * compare faster. An id ends in 32 hexadecimal digits (I1), of which 12 fit. The `svc:` of services sorts after all digits.
 */
export const idOrder = (id: EntityId): number =>
  Number.parseInt(id.slice(-32, -20), 16) + (entityTypeOf(id) === 'service' ? 2 ** 48 : 0)
