/** `/v1/watchers`: the programs that keep instances listed (H6). */
import { WatcherSchema } from '@rollcall/answers'
import type { WatcherView } from '@rollcall/core'
import { field, inQuery, isoTime } from '@rollcall/http'
import { foldText, ID_LABEL, LIMITS, ok } from '@rollcall/protocol'
import { type Static, Type } from '@sinclair/typebox'
import { type Route, route } from '../route.ts'

export const watcherRoutes: readonly Route[] = [
  route({
    id: 'listWatchers',
    endpoint: 'GET /v1/watchers',
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    needsReady: true,
    query: inQuery({ name: field.text(LIMITS.nameCharsMax), limit: field.limit(1_000, 1_000), offset: field.count() }),
    docs: {
      summary: 'List watchers, those that are gone first',
      tag: 'entities',
      responses: { 200: Type.Object({ watchers: Type.Array(WatcherSchema), total: Type.Integer() }) },
    },
    handler: ({ context, query: { name, limit, offset } }) => {
      const all = context.registry.catalog
        .watchers()
        // One that is gone and has no entries was retired, or runs on with other sources.
        .filter((one) => (name === '' ? one.isPresent || one.services > 0 : foldText(one.name) === foldText(name)))
        .sort((a, b) => Number(a.isPresent) - Number(b.isPresent))
      return ok({ watchers: all.slice(offset, offset + limit).map(watcherJson), total: all.length })
    },
  }),
]

const watcherJson = (watcher: WatcherView): Static<typeof WatcherSchema> => {
  const { entity, name, isPresent, sinceMs, services, unobserved } = watcher
  const { id, developerHandle, lastBeatMs, homeNode } = entity
  const { version, summary, labels } = entity.record.profile
  return {
    entity_id: id,
    name,
    ...(developerHandle !== undefined && { developer_handle: developerHandle }),
    ...(version !== undefined && { version }),
    sources: summary,
    mark: labels?.[ID_LABEL] ?? '',
    present: isPresent,
    ...(entity.inactiveReason === 'revoked' && { revoked: true }),
    ...(sinceMs !== undefined && { since: isoTime(sinceMs) }),
    ...(lastBeatMs !== undefined && { last_heartbeat: isoTime(lastBeatMs) }),
    ...(homeNode !== undefined && { home_node: homeNode }),
    services,
    unobserved,
  }
}
