/** Finds an entity by its id in the linked registries (X9). */
import type { EntityView } from '@rollcall/core'
import { type EntityId, type Failure, fail, ok, quoteText, type Result } from '@rollcall/protocol'
import type { GatewayContext } from '../context.ts'
import { field } from '../routing/fields.ts'
import { askLinks } from './ask-links.ts'
import type { Origin } from './foreign-hit.ts'
import { failed } from './link-client.ts'
import { bestCopies } from './linked-search.ts'
import type { LinkCaller } from './links.ts'
import { reportOf, unansweredIn } from './report.ts'

export interface Located {
  readonly entity: EntityView
  /** Absent for an entity of this registry. */
  readonly origin?: Origin | undefined
}

/** Chooses among the copies of an entity that several registries have. */
export const REGISTRY_FIELD = field.text(300, { description: 'Name of a linked registry. Looks only there.' })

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
  if (registry !== '') return findInLinks(context, asker, { id, registry }, unknownIn(id, registry))
  const here = await context.lookup.find(id, consistency)
  if (here.ok) return ok({ entity: here.value })
  const isAbsent = here.code === 'entity_not_found' || here.code === 'entity_deregistered'
  return isAbsent ? findInLinks(context, asker, { id, registry }, here) : here
}

const unknownIn = (id: EntityId, registry: string): Failure =>
  fail('entity_not_found', `${id} is not registered in ${quoteText(registry)}`)

const findInLinks = async (
  context: GatewayContext,
  { links: usable, address }: LinkCaller,
  { id, registry }: { readonly id: EntityId; readonly registry: string },
  absent: Failure,
): Promise<Result<Located>> => {
  const links = usable.filter(({ name }) => registry === '' || name === registry)
  if (links.length === 0)
    return registry === '' ? absent : fail('not_found', `no link that you may use is named ${quoteText(registry)}`)
  const asked = await askLinks(context, { links, address }, { kind: 'id', id, offset: 0 }, 1)
  if (!asked.ok) return asked
  const { parts } = asked.value
  for (const part of parts)
    if ((await part.hits[0]?.verify(context.links)) === false) part.failure = failed('its result failed verification')
  const unanswered = unansweredIn(reportOf(asked.value, context.metrics))
  const [best] = bestCopies(parts.flatMap(({ hits }) => hits))
  if (best !== undefined) return ok(best)
  if (unanswered.length === 0) return absent
  const message = `${absent.message}, but these links gave no valid answer: ${unanswered.join(', ')}`
  return fail(absent.code, message, { ...absent.details, unanswered })
}
