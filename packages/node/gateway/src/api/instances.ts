/** Chooses the instance that answers for a name (U1). */

import { createHash } from 'node:crypto'
import {
  type CatalogService,
  type EntityView,
  routable,
  routableOrAll,
  type ServiceView,
  titleOf,
} from '@rollcall/core'
import { type Failure, fail } from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'
import type { LocalContext } from '../context.ts'

/** Rotations that a node remembers. A forgotten one starts at random. */
const ROTATIONS_MAX = 10_000

const rotations = new WeakMap<LocalContext['registry'], LruMap<string, number>>()

/**
 * Returns the routes, beginning behind the one that was first last time. They must be in ascending order of id. Each use and set of
 * routes has its own rotation, so that callers with different selectors do not take each other's turns.
 */
export const inTurn = (
  context: LocalContext,
  routes: readonly EntityView[],
  use: 'resolve' | 'lookup',
): readonly EntityView[] => {
  if (routes.length < 2) return routes
  const latest = rotations.get(context.registry) ?? new LruMap<string, number>(ROTATIONS_MAX)
  rotations.set(context.registry, latest)
  const key = createHash('sha256')
    .update(use)
    .update(routes.map(({ id }) => id).join())
    .digest('base64')
  const last = latest.get(key)
  const at = last === undefined ? Math.floor(context.random.next() * routes.length) : (last + 1) % routes.length
  latest.set(key, at)
  return [...routes.slice(at), ...routes.slice(0, at)]
}

/** Returns the next of the routes among these entities, or an inactive one if there is none. */
export const anyInstance = (context: LocalContext, entities: readonly EntityView[]): EntityView | undefined =>
  inTurn(context, routable(entities), 'lookup')[0] ?? routableOrAll(entities)[0]

/** Like `anyInstance`, but the same for each request. */
export const firstInstance = ({ registry }: LocalContext, { id }: ServiceView): EntityView | undefined =>
  routableOrAll(registry.catalog.entities(id))[0]

export const noInstance = (service: CatalogService): Failure =>
  fail('not_found', `the service ${titleOf(service)} has no running instance`, {
    service_id: service.id,
    reason: 'no_active_instance',
  })
