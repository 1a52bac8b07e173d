/** Counts requests that take longer than others several times, so that the limits of an address bound the work of a node. */

import type { Registry } from '@rollcall/core'
import { type EntityId, type Operation, ok, type Result } from '@rollcall/protocol'
import { limitKeyOf } from '../address.ts'
import { rateLimited } from '../answers/errors.ts'
import type { HttpContext } from '../context.ts'

/** Reading 50 entities of a list takes about as long as another request. */
const ENTITIES_PER_READ = 50
/** Signed text whose processing takes about as long as another write. Most entities have less than 1,000 bytes. */
const BYTES_PER_WRITE = 4 * 1024
/** Contents are hashed and parsed once, and a signed text at every later change. */
const CONTENT_BYTES_PER_WRITE = 128 * 1024

type Limited = Pick<HttpContext, 'limits' | 'metrics'>

/** Counts the entities of a list as reads of the caller. Fails if they exceed the limit of the address. */
export const payForList = (context: Limited, address: string, entities: number): Result<undefined> =>
  pay(context, address, { kind: 'reads', count: Math.floor(entities / ENTITIES_PER_READ) })

/** Counts a look-up on other nodes for a socket as a read of the caller, like one by HTTP. */
export const payForLookup = (context: Limited, address: string): Result<undefined> =>
  pay(context, address, { kind: 'reads', count: 1 })

/** Counts long texts and contents as further writes of the caller. Fails if they exceed the limit of the address. */
export const payForOperation = (context: Limited, address: string, operation: Operation): Result<undefined> =>
  payForBytes(context, address, operation.text.length, operation)

/** Counts the texts of an entity before a write. Each write parses all of them again. */
export const payForEntity = async (
  context: Limited & { readonly registry: Registry },
  address: string,
  id: EntityId,
  operation?: Operation,
): Promise<Result<undefined>> => {
  const held = await context.registry.entities.get(id, 'local')
  return payForBytes(context, address, held.ok ? held.value.record.bytes.length : 0, operation)
}

const payForBytes = (
  context: Limited,
  address: string,
  signedBytes: number,
  operation?: Operation,
): Result<undefined> => {
  const contentBytes = (operation?.contents ?? []).reduce((sum, text) => sum + text.length, 0)
  const count = Math.floor(signedBytes / BYTES_PER_WRITE) + Math.floor(contentBytes / CONTENT_BYTES_PER_WRITE)
  return pay(context, address, { kind: 'writes', count })
}

const pay = (
  { limits, metrics }: Limited,
  address: string,
  { kind, count }: { readonly kind: 'reads' | 'writes'; readonly count: number },
): Result<undefined> => {
  const waitSeconds = limits[kind].take(limitKeyOf(address), count)
  if (waitSeconds === 0) return ok(undefined)
  metrics.count('dropped_total', { queue: 'http', reason: kind })
  return rateLimited(`too many ${kind} from your address`, waitSeconds)
}
