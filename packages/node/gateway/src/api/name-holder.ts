/** Finds who holds a name under a handle. Services and bound names share one namespace (O6). */

import type { EntityView, FullName, Resolved, ServiceView } from '@rollcall/core'
import { converted, nameInPath } from '@rollcall/http'
import type { Failure } from '@rollcall/protocol'
import { cutText, fail, ok, type Result } from '@rollcall/protocol'
import type { GatewayContext, LocalContext } from '../context.ts'
import { holderOf } from './handles.ts'

type Named = FullName &
  (
    | { readonly entity: EntityView; readonly fqan: string; readonly service?: undefined }
    | { readonly service: ServiceView; readonly entity?: undefined }
  )

/** Returns what a name reaches, or fails with the part of it that nobody has. */
export const resolveName = (name: FullName, context: LocalContext): Result<Resolved> => {
  const holder = holderOf(context, name.handle)
  if (!holder.ok) return holder
  const resolved = context.registry.catalog.resolve(name)
  return resolved.services.length > 0 ? ok(resolved) : notBound(name)
}

const notBound = ({ handle, name }: FullName): Failure =>
  fail('not_found', `name ${cutText(`${handle}/${name}`, 100)} is not bound`)

/** For the routes of bindings. An implied service has none. */
export const holderInPath = converted(nameInPath, (path, context: GatewayContext): Result<Named> => {
  const resolved = resolveName(path, context)
  if (!resolved.ok) return resolved
  const [entity, service] = [resolved.value.bound, resolved.value.services[0]?.declared]
  if (entity?.fqan !== undefined) return ok({ ...path, entity, fqan: entity.fqan })
  return service === undefined ? notBound(path) : ok({ ...path, service })
})
