/** Chooses the instance that answers for a name (U1). */
import { createHash } from 'node:crypto'
import { type EntityView, routable, type ServiceView } from '@rollcall/core'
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

/** Returns the next routable instance, or an inactive one if none is active. */
export const anyInstance = (context: LocalContext, service: ServiceView): EntityView | undefined => {
  const instances = context.registry.services.instances(service.id)
  return inTurn(context, routable(instances), 'lookup')[0] ?? instances[0]
}

/** Like `anyInstance`, but the same for each request. */
export const firstInstance = (context: LocalContext, service: ServiceView): EntityView | undefined => {
  const instances = context.registry.services.instances(service.id)
  return routable(instances)[0] ?? instances[0]
}

export const titleOf = ({ developerHandle, record }: ServiceView): string =>
  `the service ${developerHandle === undefined ? '' : `${developerHandle}/`}${record.name}`

export const noInstance = (service: ServiceView): Failure =>
  fail('not_found', `${titleOf(service)} has no active instance`, {
    service_id: service.id,
    reason: 'no_active_instance',
  })
