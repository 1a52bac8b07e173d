/** Decides what each principal may see. No other code does. */
import type { GuardedRegistry, Principal, Registry } from '@rollcall/core'
import type { EntityId } from '@rollcall/protocol'
import { restricted } from './restricted.ts'

/**
 * Returns `all`, or a check of the ids that a principal may see. Tombstones and the history have only an id, so the check
 * gets no record. Its result for an id must not change, because indexes learn of changes only by events.
 */
export type ReadPolicy = (principal: Principal) => 'all' | ((id: EntityId) => boolean)

export const EVERYONE: ReadPolicy = () => 'all'

/** Puts a policy in front of a registry. A principal that may see all gets the registry itself, at no cost per read. */
export const guardRegistry = (registry: Registry, policy: ReadPolicy): GuardedRegistry => {
  const views = new Map<string, Registry>()
  return {
    as(principal) {
      const known = views.get(principal.id)
      if (known !== undefined) return known
      const maySee = policy(principal)
      const view = maySee === 'all' ? registry : restricted(registry, hidingOnError(maySee))
      views.set(principal.id, view)
      return view
    },
  }
}

/** A faulty check must neither reveal an entity nor break the delivery of an event to other subscribers. */
const hidingOnError =
  (maySee: (id: EntityId) => boolean) =>
  (id: EntityId): boolean => {
    try {
      return maySee(id)
    } catch {
      return false
    }
  }
