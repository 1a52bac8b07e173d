/** Filters and sorts all services before it cuts a page from them. */
import type { Registry, ServiceView } from '@rollcall/core'
import { field, type Values } from '@rollcall/http'
import { compareText, foldText, LIMITS } from '@rollcall/protocol'
import { type Static, Type } from '@sinclair/typebox'
import type { GatewayContext } from '../context.ts'
import { nextIteration, PAGE } from '../paging/pages.ts'
import { SERVICE_STATUSES, type ServiceJson, ServiceSchema, serviceJson } from '../views/service-view.ts'

type Order = (a: ServiceJson, b: ServiceJson) => number

/** Without an event, only uptimes and flapping change. */
const FRESH_MS = 2_000
const CHOICES_MAX = 200

const ownerOf = (service: ServiceJson): string => service.developer_handle ?? service.developer_id
const healthyShare = ({ counts }: ServiceJson): number => counts.healthy / Math.max(1, counts.total)
const uptimeOf = (service: ServiceJson): number => service.uptime_percent ?? 101
const natural = new Intl.Collator('en', { numeric: true }).compare

/** Among the services that are down, a failure comes before a sign-off, and that before one that never ran. */
const severityOf = ({ status, down, flapping }: ServiceJson): number => {
  if (status !== 'down') return (status === 'degraded' ? 3 : 5) + (flapping ? 0 : 1)
  if (down === undefined) return 2
  return down.state === 'stopped' ? 1 : 0
}

const ORDERS: Readonly<Record<string, Order>> = {
  name: (a, b) => compareText(a.name, b.name),
  worst: (a, b) => severityOf(a) - severityOf(b) || healthyShare(a) - healthyShare(b),
  healthy: (a, b) => a.counts.healthy - b.counts.healthy,
  owner: (a, b) => compareText(ownerOf(a), ownerOf(b)),
  version: (a, b) => natural(a.versions[0] ?? '', b.versions[0] ?? ''),
  protocol: (a, b) => compareText(a.protocols[0] ?? '', b.protocols[0] ?? ''),
  uptime: (a, b) => uptimeOf(a) - uptimeOf(b),
}

const text = (description: string) => field.text(LIMITS.nameCharsMax, { description })

export const LIST_FIELDS = {
  name: field.text(LIMITS.nameCharsMax),
  developer: field.alias(text('Id or handle of the owner.'), 'developer_id', 'developer_handle'),
  q: text('Words that handle/name or the summary must contain.'),
  status: field.choice<string | undefined>(
    { '': undefined, ...Object.fromEntries(SERVICE_STATUSES.map((status) => [status, status])) },
    { description: SERVICE_STATUSES.join(', ') },
  ),
  protocol: text('One of the protocols of the service.'),
  version: text('One of the versions of the service.'),
  flapping: field.flag({ description: 'Only services that are flapping.' }),
  sort: field.choice<Order | undefined>(
    { '': undefined, ...ORDERS },
    { description: `${Object.keys(ORDERS).join(', ')}. Default: name.` },
  ),
  reverse: field.flag(),
  overview: field.flag({ description: 'Adds the member `overview`.' }),
  limit: field.limit(100, 1_000),
  offset: field.count(),
}
type Query = Values<typeof LIST_FIELDS>

const Choices = Type.Array(Type.String(), { description: `The first ${CHOICES_MAX} in alphabetical order.` })

export const ServiceListSchema = Type.Object({
  services: Type.Array(ServiceSchema),
  total: Type.Integer(),
  overview: Type.Optional(
    Type.Object(
      {
        down: Type.Integer(),
        degraded: Type.Integer(),
        healthy: Type.Integer(),
        flapping: Type.Integer(),
        owners: Choices,
        protocols: Choices,
        versions: Choices,
      },
      { description: 'Describes all services, whatever the filters.' },
    ),
  ),
})
type ServiceList = Static<typeof ServiceListSchema>

export const summary = ({ registry }: Pick<GatewayContext, 'registry'>, view: ServiceView): ServiceJson =>
  serviceJson(view, registry.services.instances(view.id), registry.history.summary(view.id))

export const listServices = async (context: GatewayContext, query: Query): Promise<ServiceList> => {
  const { services, names } = context.registry
  const { name, developer, q, status, protocol, version, flapping, sort, reverse, overview, limit, offset } = query
  const developerId = developer === '' ? undefined : (names.holderOf(developer.toLowerCase())?.id ?? developer)
  if (![q, status, protocol, version, flapping, sort, reverse, overview].some(Boolean)) {
    const found = services.list({ name: name === '' ? undefined : name, developerId, limit, offset })
    return { services: found.services.map((view) => summary(context, view)), total: found.total }
  }
  const all = await allServices(context)
  const found = all.filter(matcher(query, developerId))
  // The sort is stable, so equal services stay in the order of their names.
  if (sort !== undefined) found.sort(sort)
  if (reverse) found.reverse()
  return {
    services: found.slice(offset, offset + limit),
    total: found.length,
    ...(overview ? { overview: overviewOf(all) } : {}),
  }
}

const matcher = (query: Query, developerId: string | undefined): ((service: ServiceJson) => boolean) => {
  const [name, protocol] = [foldText(query.name), foldText(query.protocol)]
  const words = foldText(query.q).split(/\s+/).filter(Boolean)
  const hasWords = (service: ServiceJson): boolean => {
    const described = foldText(`${service.developer_handle ?? ''}/${service.name} ${service.summary}`)
    return words.every((word) => described.includes(word))
  }
  return (service) =>
    (name === '' || service.name === name) &&
    (developerId ?? service.developer_id) === service.developer_id &&
    (query.status ?? service.status) === service.status &&
    (protocol === '' || service.protocols.some((one) => foldText(one) === protocol)) &&
    (query.version === '' || service.versions.includes(query.version)) &&
    (!query.flapping || service.flapping) &&
    (words.length === 0 || hasWords(service))
}

const overviewOf = (all: readonly ServiceJson[]): NonNullable<ServiceList['overview']> => {
  const counts = { down: 0, degraded: 0, healthy: 0, flapping: all.filter(({ flapping }) => flapping).length }
  for (const { status } of all) counts[status]++
  const choices = (of: (service: ServiceJson) => string | string[]): string[] =>
    [...new Set(all.flatMap(of))].sort(natural).slice(0, CHOICES_MAX)
  return {
    ...counts,
    owners: choices(ownerOf),
    protocols: choices(({ protocols }) => protocols),
    versions: choices(({ versions }) => versions),
  }
}

interface Snapshot {
  readonly cursor: string
  readonly untilMs: number
  readonly services: Promise<readonly ServiceJson[]>
}

const snapshots = new WeakMap<Registry, Snapshot>()

/** Returns all services by name. Callers share the work until the next event. */
const allServices = ({ registry, clock }: GatewayContext): Promise<readonly ServiceJson[]> => {
  const { cursor } = registry.events
  const held = snapshots.get(registry)
  if (held?.cursor === cursor && clock.monotonicMs() < held.untilMs) return held.services
  const services = readAll(registry)
  snapshots.set(registry, { cursor, untilMs: clock.monotonicMs() + FRESH_MS, services })
  return services
}

const readAll = async (registry: Registry): Promise<readonly ServiceJson[]> => {
  const all: ServiceJson[] = []
  for (const view of registry.services.list({ limit: Number.MAX_SAFE_INTEGER, offset: 0 }).services) {
    all.push(summary({ registry }, view))
    if (all.length % PAGE === 0) await nextIteration()
  }
  return all
}
