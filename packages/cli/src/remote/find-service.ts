/** Lets commands for entities take the name of a service. */

import { RollcallError, type ServiceDetail } from '@rollcall/client'
import { type EntityId, parseFqan } from '@rollcall/protocol'
import type { Context } from '../program/context.ts'
import { AmbiguousError, CommandError, EXIT } from '../program/failure.ts'
import { findEntity } from './find-entity.ts'

const INSTANCES_MAX = 1_000

/** Returns undefined if there is no such service, or if the node is of a release without services. */
export const findService = async (context: Context, text: string): Promise<ServiceDetail | undefined> => {
  try {
    return await context.client().service(text, { limit: INSTANCES_MAX })
  } catch (error) {
    if (error instanceof RollcallError && (error.http === 404 || error.http === 400)) return undefined
    throw error
  }
}

/** Like `findEntity`, but returns the service that has this full name, or this name if no single entity has it. */
export const findEntityOrService = async (
  context: Context,
  text: string | undefined,
): Promise<{ readonly id: EntityId } | { readonly service: ServiceDetail }> => {
  const fqan = parseFqan(text ?? '')
  // Nodes resolve the full name of a service to one of its instances.
  const owned = fqan?.version === '' ? await findService(context, `${fqan.handle}/${fqan.name}`) : undefined
  if (owned !== undefined) return { service: owned }
  try {
    return { id: await findEntity(context, text) }
  } catch (error) {
    const service = text !== undefined && isNoSingleEntity(error) ? await findService(context, text) : undefined
    if (service === undefined) throw error
    return { service }
  }
}

const isNoSingleEntity = (error: unknown): boolean =>
  error instanceof AmbiguousError || (error instanceof CommandError && error.exit === EXIT.notFound)
