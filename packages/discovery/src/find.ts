import type { EntityView, SearchAnswerHit } from '@rollcall/core'
import { type Field, field, type GatewayContext, nextIteration, payForList, withDeadline } from '@rollcall/gateway'
import { ok, type Result, type SearchRequest } from '@rollcall/protocol'

const PAGE = 100
/** Hits read for one response. Bounds the work for filters that match little. */
const READ_MAX = 1_000

const CURSOR_CHARS_MAX = 1024

/** The cursor of the previous page. Offsets would skip entities when others leave. */
export const PAGE_CURSOR: Field<string> = field.text(CURSOR_CHARS_MAX)

export interface Found {
  readonly hits: readonly SearchAnswerHit[]
  /** Number of matches, including those that `accepts` rejects. */
  readonly total: number
  /** Cursor of the next page, or undefined at the end. */
  readonly next: string | undefined
}

/** Searches active entities until `limit` of them pass `accepts`. `caller` is the address that asks. */
export const find = async (
  context: GatewayContext,
  caller: string,
  request: Pick<SearchRequest, 'text'> & Partial<SearchRequest> & { readonly limit: number },
  accepts: (entity: EntityView) => boolean = () => true,
): Promise<Result<Found>> => {
  const { clock, registry, settings, hourly } = context
  hourly.searches.add()
  const hits: SearchAnswerHit[] = []
  const { limit } = request
  let next = request.cursor
  for (let read = 0; ; ) {
    const paid = payForList(context, caller, PAGE)
    if (!paid.ok) return paid
    const start = next === undefined ? {} : { cursor: next }
    const page = registry.search.query({ status: 'active', ...request, ...start, limit: PAGE, offset: 0 })
    const found = await withDeadline(clock, settings.searchTimeoutMs, page)
    if (!found.ok) return found
    const { totalFound: total, nextCursor } = found.value
    const last = found.value.hits.at(-1)
    for (const hit of found.value.hits) {
      if (accepts(hit.entity)) hits.push(hit)
      if (hits.length === limit) return ok({ hits, total, next: hit === last ? nextCursor : hit.cursor?.() })
    }
    read += found.value.hits.length
    next = nextCursor
    if (next === undefined || read >= READ_MAX) return ok({ hits, total, next })
    // Otherwise a filter that matches little would block the event loop for ten searches.
    await nextIteration()
  }
}
