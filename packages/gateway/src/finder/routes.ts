import {
  type EntityView,
  impliedKeyOf,
  instanceKeyOf,
  plainName,
  type Registry,
  type SearchAnswerHit,
} from '@rollcall/core'
import { nextIteration, payForList } from '@rollcall/http'
import type { FoundRoutes, RoutesRequest } from '@rollcall/module'
import { ok, type Result } from '@rollcall/protocol'
import type { LocalContext } from '../context.ts'
import { withDeadline } from './deadline.ts'

const PAGE = 100
/** Hits read for one response. Bounds the work for filters that match little. */
const READ_MAX = 1_000

type Accepts = (entity: EntityView) => boolean

/**
 * Searches active entities until `limit` of them pass `accepts`. `caller` is the address that asks. A suspect is left out
 * if a healthy instance of its service passes.
 */
export const findRoutes = async (
  context: LocalContext,
  caller: string,
  request: RoutesRequest,
  accepts: Accepts = () => true,
): Promise<Result<FoundRoutes>> => {
  const { clock, registry, settings, hourly } = context
  hourly.searches.add()
  const hits: SearchAnswerHit[] = []
  const { limit } = request
  const spares = new Spares(registry, accepts, request.cursor !== undefined)
  const observed = new Set<string>()
  let next = request.cursor
  let partial = false
  for (let read = 0; ; ) {
    const paid = payForList(context, caller, PAGE)
    if (!paid.ok) return paid
    const start = next === undefined ? {} : { cursor: next }
    const page = registry.search.query({ status: 'active', ...request, ...start, limit: PAGE, offset: 0 })
    const found = await withDeadline(clock, settings.search.timeoutMs, page)
    if (!found.ok) return found
    const { totalFound: total, nextCursor } = found.value
    const weak = found.value.weak === true
    partial ||= found.value.partial === true
    const last = found.value.hits.at(-1)
    const accepted = found.value.hits.filter(({ entity }) => accepts(entity))
    for (const { entity } of accepted) spares.add(entity)
    for (const hit of accepted) {
      const { entity } = hit
      if (entity.suspect && (request.status ?? 'active') === 'active' && spares.exist(entity)) continue
      if (entity.isOverruled === true && (request.status ?? 'active') === 'active') continue
      const key = sharedKeyOf(entity, request.group !== undefined)
      if (key !== undefined && observed.size === observed.add(key).size) continue
      hits.push(hit)
      if (hits.length === limit)
        return ok({ hits, total, weak, partial, next: hit === last ? nextCursor : hit.cursor?.() })
    }
    read += found.value.hits.length
    next = nextCursor
    if (next === undefined || read >= READ_MAX) return ok({ hits, total, weak, partial, next })
    // Otherwise a filter that matches little would block the event loop for ten searches.
    await nextIteration()
  }
}

/** Returns a key that is equal for hits of which one suffices. Strangers who only share a name stay apart. */
const sharedKeyOf = ({ record }: EntityView, isGrouped: boolean): string | undefined =>
  isGrouped && record.service === undefined && record.profile.observedBy !== undefined
    ? impliedKeyOf(record)
    : instanceKeyOf(record)

const isHealthy = ({ status, suspect }: EntityView): boolean => status === 'active' && suspect !== true

/** Knows which services have a healthy instance in an answer. Search ranks those before the suspects. */
class Spares {
  readonly #registry: Registry
  readonly #accepts: Accepts
  readonly #hasEarlierPages: boolean
  readonly #unread: EntityView[] = []
  readonly #isHealthy = new Map<string, boolean>()

  constructor(registry: Registry, accepts: Accepts, hasEarlierPages: boolean) {
    this.#registry = registry
    this.#accepts = accepts
    this.#hasEarlierPages = hasEarlierPages
  }

  add(entity: EntityView): void {
    // Most answers have no suspect, and then need no keys.
    if (isHealthy(entity)) this.#unread.push(entity)
  }

  exist(suspect: EntityView): boolean {
    for (const entity of this.#unread.splice(0)) this.#isHealthy.set(keyOf(entity), true)
    const { service } = suspect.record
    if (service !== undefined && this.#hasEarlierPages && !this.#isHealthy.has(service.id)) {
      const instances = this.#registry.services.instances(service.id)
      this.#isHealthy.set(
        service.id,
        instances.some((one) => isHealthy(one) && this.#accepts(one)),
      )
    }
    return this.#isHealthy.get(keyOf(suspect)) === true
  }
}

const keyOf = ({ record }: EntityView): string => record.service?.id ?? plainName(record.name)
