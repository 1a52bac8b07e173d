/** One service with its instances, and who observes each. */
import { type CatalogService, type EntityView, healthIn, type Instance, type Principal } from '@rollcall/core'
import { field, isoTime, SELECTOR_FIELDS, selectorOf, type Values } from '@rollcall/http'
import {
  type EntityId,
  fail,
  ID_LABEL,
  INSTANCE_STATES,
  type InstanceState,
  isSelected,
  ok,
  type Result,
} from '@rollcall/protocol'
import type { GatewayContext } from '../context.ts'
import { listedEntityJson, withFields } from '../views/entity-view.ts'
import { forCaller, readService } from '../views/service-view.ts'

const WORST: readonly InstanceState[] = [
  'suspect',
  'failed',
  'failing',
  'unknown',
  'starting',
  'healthy',
  'not_checked',
  'stopped',
]
const ORDER = field.choice<readonly InstanceState[]>(
  { '': INSTANCE_STATES, best: INSTANCE_STATES, worst: WORST },
  { description: 'best (default): healthy instances first. worst: suspect, failed and failing ones first.' },
)
export const DETAIL_FIELDS = { ...SELECTOR_FIELDS, order: ORDER, limit: field.limit(200, 1_000), offset: field.count() }

const OBSERVERS_MAX = 20

export const serviceDetail = async (
  context: GatewayContext,
  caller: Principal,
  service: CatalogService,
  query: Values<typeof DETAIL_FIELDS>,
): Promise<Result<object>> => {
  const { registry } = context
  const contested = await registry.catalog.isContested(service.id)
  const reading = await readService(context, service)
  if (reading === undefined) return fail('service_not_found', 'the service was removed meanwhile')
  const views = new Map(reading.entities.map((view) => [view.id, view]))
  const selector = selectorOf(query)
  const selected = reading.instances
    .flatMap((instance) => {
      const observers = instance.entityIds.flatMap((id) => views.get(id) ?? [])
      const [view] = observers
      return view && observers.some(({ record }) => isSelected(record.profile, selector)) ? { instance, view } : []
    })
    .sort((a, b) => (a.view.id < b.view.id ? -1 : 1))
  const ordered = query.order.flatMap((state) => selected.filter(({ instance }) => instance.health.is === state))
  const page = ordered.slice(query.offset, query.offset + query.limit)
  return ok({
    ...forCaller(context, caller, reading.json),
    contested,
    instances: await Promise.all(page.map(({ instance, view }) => instanceJson(context, instance, view, views))),
    instances_total: selected.length,
  })
}

const instanceJson = async (
  context: GatewayContext,
  { health, sinceMs, entityIds }: Instance,
  view: EntityView,
  views: ReadonlyMap<EntityId, EntityView>,
): Promise<object> => {
  const { registry, settings } = context
  const options = { ttlSeconds: settings.heartbeat.inactiveThresholdSeconds, nodeId: registry.cluster.nodeId }
  const container = view.record.profile.labels?.[ID_LABEL]
  const checkedMs = health.is === 'not_checked' ? undefined : await checkedMsOf(context, view)
  return withFields(listedEntityJson({ ...view, state: health }, options), {
    since: sinceMs === undefined ? undefined : isoTime(sinceMs),
    checked_at: checkedMs === undefined ? undefined : isoTime(checkedMs),
    container,
    observers: entityIds.slice(0, OBSERVERS_MAX).flatMap((id) => {
      const observer = views.get(id)
      const name = observer?.record.profile.observedBy
      return observer === undefined || name === undefined ? [] : { name, entity_id: id, state: healthIn(observer).is }
    }),
  })
}

/** A watcher reports a failure once. Its own heartbeats then confirm that nothing has changed. */
const checkedMsOf = async ({ registry }: GatewayContext, view: EntityView): Promise<number | undefined> => {
  const id = view.record.profile.watcherProof?.entity_id
  const watcher = id === undefined || view.status === 'active' ? undefined : await registry.entities.get(id, 'local')
  const isConfirmed = watcher?.ok === true && healthIn(view).is !== 'unknown' && view.lastBeatMs !== undefined
  return isConfirmed ? Math.max(view.lastBeatMs, watcher.value.lastBeatMs ?? 0) : view.lastBeatMs
}
