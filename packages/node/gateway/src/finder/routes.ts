import {
  type EntityView,
  impliedKeyOf,
  instanceKeyOf,
  isFallback,
  isRouted,
  onePerInstance,
  preferHealthy,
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
  const wantsRoutes = (request.status ?? 'active') === 'active'
  const accepted: EntityView[] = []
  const shown = new Set<string>()
  let next = request.cursor
  let partial = false
  for (let read = 0; ;) {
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
    accepted.push(...found.value.hits.map(({ entity }) => entity).filter(accepts))
    const others = request.cursor === undefined ? [] : onEarlierPages(registry, accepted).filter(accepts)
    const kept = new Set(wantsRoutes ? preferHealthy([...accepted, ...others].filter(isRouted), serviceOf) : accepted)
    const candidates = new Set(onePerInstance(accepted.filter((entity) => kept.has(entity))))
    for (const hit of found.value.hits) {
      if (!candidates.has(hit.entity)) continue
      // A later page may bring a better observer of an instance that is already among the hits.
      const key = sharedKeyOf(hit.entity, request.group !== undefined)
      if (key !== undefined && shown.size === shown.add(key).size) continue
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

const serviceOf = ({ record }: EntityView): string => record.service?.id ?? impliedKeyOf(record)

/** Search ranks the healthy instances of a service before its fallbacks, so an earlier page may have had them. */
const onEarlierPages = ({ catalog }: Registry, entities: readonly EntityView[]): readonly EntityView[] =>
  [...new Set(entities.filter(isFallback).flatMap(({ record }) => record.service?.id ?? []))].flatMap((id) =>
    catalog.entities(id),
  )
