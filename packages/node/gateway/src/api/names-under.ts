/** Lists the names under a handle: those of entities and those of services, in one order (O6). */
import type { DeveloperView } from '@rollcall/core'
import { compareText } from '@rollcall/protocol'
import type { GatewayContext } from '../context.ts'
import type { BindingJson } from '../views/naming-schemas.ts'
import { bindingJson, serviceBindingJson } from '../views/naming-view.ts'
import { firstInstance } from './instances.ts'

export const namesUnder = (
  context: GatewayContext,
  { id: developerId }: DeveloperView,
  { after, offset, limit }: { readonly after: string; readonly offset: number; readonly limit: number },
): BindingJson[] => {
  const { names, catalog } = context.registry
  const owned = catalog
    .declared({ developerId, offset: 0, limit: Number.MAX_SAFE_INTEGER })
    .services.flatMap(({ name, developerHandle, declared }) =>
      declared !== undefined && developerHandle !== undefined && compareText(name, after) > 0 ? declared : [],
    )
  // These entities stand before the page wherever the services fall.
  const skipped = Math.max(0, offset - owned.length)
  const bound = names.under(developerId, { after, offset: skipped, limit: offset - skipped + limit }).map(bindingJson)
  return [
    ...bound.map((binding) => ({ name: binding.entity_name, json: () => binding })),
    ...owned.map((view) => ({
      name: view.record.name,
      json: () => serviceBindingJson(view, firstInstance(context, view)),
    })),
  ]
    .sort((a, b) => compareText(a.name, b.name))
    .slice(offset - skipped, offset - skipped + limit)
    .map(({ json }) => json())
}
