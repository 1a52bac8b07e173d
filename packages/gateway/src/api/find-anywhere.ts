import { type EntityId, fail, ok, quoteText, type Result } from '@rollcall/protocol'
import type { GatewayContext } from '../context.ts'
import type { LinkCaller, Located } from '../ports/links.ts'

/** Looks in this registry and then in the links, or only in the link that `registry` names. */
export const findAnywhere = async (
  context: GatewayContext,
  asker: LinkCaller,
  id: EntityId,
  {
    registry = '',
    consistency = 'local',
  }: { readonly registry?: string; readonly consistency?: 'local' | 'fresh' } = {},
): Promise<Result<Located>> => {
  if (registry !== '') {
    if (!asker.links.includes(registry))
      return fail('not_found', `no link that you may use is named ${quoteText(registry)}`)
    const absent = fail('entity_not_found', `${id} is not registered in ${quoteText(registry)}`)
    return context.links.find(context, { ...asker, links: [registry] }, id, absent)
  }
  const here = await context.lookup.find(id, consistency)
  if (here.ok) return ok({ entity: here.value })
  const isAbsent = here.code === 'entity_not_found' || here.code === 'entity_deregistered'
  return isAbsent && asker.links.length > 0 ? context.links.find(context, asker, id, here) : here
}
