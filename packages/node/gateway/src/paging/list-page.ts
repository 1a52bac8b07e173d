import type { ListFilter } from '@rollcall/core'
import { nextIteration } from '@rollcall/http'
import type { EntityId } from '@rollcall/protocol'
import type { GatewayContext } from '../context.ts'
import { listedEntityJson } from '../views/entity-view.ts'

/** Entities read and converted between two iterations of the event loop. The longest texts take a millisecond each. */
const PART = 25
/** The same for the entities of a developer. Each read sorts all of them. */
const OWNED_PART = 100

export interface ListPage {
  /** JSON texts of the entities, separated by commas. */
  readonly text: string
  readonly count: number
  readonly total: number
  /** Does not follow from `total`, because entities come and go while the page is read. */
  readonly hasMore: boolean
}

/** Reads a page of a list in parts, so that entities with long texts do not block the event loop. */
export const readListPage = async ({ registry, settings }: GatewayContext, filter: ListFilter): Promise<ListPage> => {
  const { entities, cluster } = registry
  const options = { ttlSeconds: settings.heartbeat.inactiveThresholdSeconds, nodeId: cluster.nodeId }
  const isOwned = filter.developerId !== undefined || filter.developerHandle !== undefined
  const part = isOwned ? OWNED_PART : PART
  const texts: string[] = []
  let lastId: EntityId | undefined
  const read = (from: Pick<ListFilter, 'after' | 'offset'>) => {
    const found = entities.list({ ...filter, ...from, limit: Math.min(part, filter.limit - texts.length) })
    for (const view of found.entities) texts.push(JSON.stringify(listedEntityJson(view, options)))
    lastId = found.entities.at(-1)?.id ?? lastId
    return { found, last: found.entities.length < part ? undefined : found.entities.at(-1)?.id }
  }
  const first = read(filter)
  const { total } = first.found
  let { last } = first
  while (last !== undefined && texts.length < filter.limit) {
    await nextIteration()
    last = read({ after: last, offset: 0 }).last
  }
  const hasMore =
    lastId === undefined
      ? filter.offset < total && filter.limit === 0
      : entities.list({ ...filter, after: lastId, offset: 0, limit: 1 }).entities.length > 0
  return { text: texts.join(','), count: texts.length, total, hasMore }
}
