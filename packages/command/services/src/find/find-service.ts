/** Finds what a name means. The node decides that, by the same rule as for all its other answers. */

import { randomInt } from 'node:crypto'
import { type Entity, type RollcallClient, RollcallError, type ServiceDetail } from '@rollcall/client'
import type { Connection } from '@rollcall/connection'
import { routable } from '@rollcall/core/routes'
import { type EntityId, foldText, parseEntityId, parseFqan, parseServiceId } from '@rollcall/protocol'
import { AmbiguousError, type Terminal } from '@rollcall/terminal'
import { findEntity } from './find-entity.ts'

const INSTANCES_MAX = 1_000
/** No such service, a node of a release without services, or a private one that may still show the caller's own entity. */
const NO_ANSWER = [400, 401, 403, 404]

/** `id` is the only entity of the service, or one that was named without any. */
export type Named =
  | { readonly id: EntityId; readonly service?: ServiceDetail }
  | { readonly id?: undefined; readonly service: ServiceDetail }

export const findService = async (
  terminal: Terminal,
  connection: Connection,
  text: string,
  ignored: readonly number[] = NO_ANSWER,
): Promise<ServiceDetail | undefined> => {
  try {
    return await terminal.progress(`looking for ${text}`, connection.client().service(text, { limit: INSTANCES_MAX }))
  } catch (error) {
    if (!(error instanceof RollcallError)) throw error
    if (ignored.includes(error.http ?? 0)) return undefined
    // Programs read the entities among which they can choose.
    if (error.code === 'ambiguous')
      await findEntity(terminal, connection, text).catch((found: unknown) => rethrow(found, error))
    throw error
  }
}

const rethrow = (found: unknown, { message }: RollcallError): void => {
  if (found instanceof AmbiguousError) throw new AmbiguousError(message, found.candidates)
}

/** An instance has one entity for each watcher that observes it. */
export const entityIdsOf = ({ instances }: ServiceDetail): readonly string[] =>
  instances.flatMap(({ entity_id: id, observers }) =>
    Array.isArray(observers) && observers.length > 1 ? observers.map((one) => String(one.entity_id)) : id,
  )

/** Takes a name, `TEAM/NAME`, an id or its start; or nothing for the entity of the current key. */
export const findNamed = async (
  terminal: Terminal,
  connection: Connection,
  text: string | undefined,
): Promise<Named> => {
  const fqan = parseFqan(text ?? '')
  const isEntity = text === undefined || parseEntityId(foldText(text)) !== undefined || Boolean(fqan?.version)
  const service = isEntity
    ? undefined
    : await findService(terminal, connection, fqan ? `${fqan.handle}/${fqan.name}` : text)
  if (service === undefined) return { id: await findEntity(terminal, connection, text) }
  const [only, other] = entityIdsOf(service)
  const isAsked = parseServiceId(foldText(text ?? '')) !== undefined || (fqan !== undefined && service.implied !== true)
  const id = other === undefined && !isAsked ? parseEntityId(only ?? '') : undefined
  return id === undefined ? { service } : { id, service }
}

/** A service comes first. For any other text, the node looks among watchers, nodes and entities. */
export const mutedId = async (client: RollcallClient, text: string): Promise<string> => {
  try {
    return (await client.service(text, { limit: 1 })).service_id
  } catch (error) {
    if (error instanceof RollcallError && error.code === 'service_not_found') return text
    throw error
  }
}

/** Chooses at random, so that callers spread over the instances. */
export const anyRoute = (service: ServiceDetail): Entity | undefined => {
  const routes = routable(service.instances)
  return routes[randomInt(Math.max(1, routes.length))]
}
