import { type EntityView, isRouted, type ListFilter, type Registry } from '@rollcall/core'
import { nextIteration, PAGE } from './pages.ts'

export type EntityFilter = Omit<ListFilter, 'after' | 'limit' | 'offset'>

/** Entities of a developer read at once. Each read sorts all of them, so that small pages would take much longer. */
const OWNED_PAGE = 2_000

/** Returns the number of registered entities. */
export const countOf = ({ entities }: Registry): number => entities.list({ limit: 0, offset: 0 }).total

/** Yields the entities that match a filter, in pages. Await `nextIteration` for each. */
export function* entityPages({ entities }: Registry, filter: EntityFilter = {}): Generator<readonly EntityView[]> {
  const isOwned = filter.developerId !== undefined || filter.developerHandle !== undefined
  const limit = isOwned ? OWNED_PAGE : PAGE
  let after: ListFilter['after']
  do {
    const found = entities.list({ ...filter, after, limit, offset: 0 }).entities
    for (let start = 0; start < found.length; start += PAGE) yield found.slice(start, start + PAGE)
    after = found.length === limit ? found.at(-1)?.id : undefined
  } while (after !== undefined)
}

/** Yields the active entities that match a filter, page by page, so that long lists do not block the event loop. */
export async function* liveEntities(registry: Registry, filter: EntityFilter): AsyncGenerator<readonly EntityView[]> {
  for (const page of entityPages(registry, filter)) {
    await nextIteration()
    yield page.filter(isRouted)
  }
}
