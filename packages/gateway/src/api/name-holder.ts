/** Finds who holds a name under a handle. Services and bound names share one namespace (O6). */

import type { CatalogService, EntityView, ServiceView } from '@rollcall/core'
import { converted, nameInPath } from '@rollcall/http'
import { cutText, fail, ok, type Result } from '@rollcall/protocol'
import type { GatewayContext, LocalContext } from '../context.ts'
import { holderOf } from './handles.ts'

type Named = { readonly handle: string; readonly name: string } & (
  | { readonly entity: EntityView; readonly fqan: string; readonly service?: undefined }
  | { readonly service: ServiceView; readonly entity?: undefined }
)

export const holderOfName = (
  { handle, name }: Pick<Named, 'handle' | 'name'>,
  context: LocalContext,
): Result<Named> => {
  const holder = holderOf(context, handle)
  if (!holder.ok) return holder
  const entity = context.registry.names.resolve({ handle, name })
  if (entity?.fqan !== undefined) return ok({ handle, name, entity, fqan: entity.fqan })
  const service = context.registry.services.find({ handle, name })
  return service === undefined
    ? fail('not_found', `name ${cutText(`${handle}/${name}`, 100)} is not bound`)
    : ok({ handle, name, service })
}

export const holderInPath = converted(nameInPath, holderOfName)

interface Reached {
  readonly name: string
  /** The entity to which the name is bound. */
  readonly entity: EntityView | undefined
  readonly services: readonly CatalogService[]
}

/** Also reaches the implied services of a team. */
export const namedInPath = converted(nameInPath, (path, context: GatewayContext): Result<Reached> => {
  const [holder, name] = [holderOfName(path, context), `${path.handle}/${path.name}`]
  const services = context.registry.catalog.named(name).filter(({ developerId }) => developerId !== undefined)
  return holder.ok || services.length > 0
    ? ok({ name, entity: holder.ok ? holder.value.entity : undefined, services })
    : holder
})
