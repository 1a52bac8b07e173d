/** Lists services. The catalog serves the usual filters and orders; the others read all services first. */
import { CHOICES_MAX, SERVICE_STATUSES, type ServiceJson, type ServiceListSchema } from '@rollcall/answers'
import { type CatalogQuery, type CatalogService, type Principal, type Registry, titleOf } from '@rollcall/core'
import { field, pagesOf, type Values } from '@rollcall/http'
import { compareText, foldText, LIMITS, SERVICE_STATES, type ServiceState } from '@rollcall/protocol'
import type { Static } from '@sinclair/typebox'
import type { GatewayContext } from '../context.ts'
import { forCaller, readService } from '../views/service-view.ts'

type Order = (a: ServiceJson, b: ServiceJson) => number

/** Without an event, only uptimes and flapping change. */
const FRESH_MS = 2_000
/** Services that are read for a filter or order that the catalog does not serve. */
const READ_MAX = 10_000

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

const rankOf = ({ state, idle }: ServiceJson): number => SERVICE_STATES.indexOf(state as ServiceState) + Number(idle)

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
  implied: field.flag({ description: 'Also lists implied services, and adds the field `states`.' }),
  state: field.choice<ServiceState | undefined>(
    { '': undefined, ...Object.fromEntries(SERVICE_STATES.map((state) => [state, state])) },
    { description: SERVICE_STATES.join(', ') },
  ),
  idle: field.choice<boolean | undefined>(
    { '': undefined, true: true, false: false },
    { description: 'true: only services that have been stopped for more than a day. false: only the others.' },
  ),
  protocol: text('One of the protocols of the service.'),
  version: text('One of the versions of the service.'),
  flapping: field.flag({ description: 'Only services that are flapping.' }),
  callable: field.choice<false | undefined>(
    { '': undefined, false: false },
    { description: 'false: only services that run, but to which no call passes.' },
  ),
  sort: field.choice<Order | undefined>(
    { '': undefined, ...ORDERS },
    { description: `${Object.keys(ORDERS).join(', ')}. Default: name.` },
  ),
  reverse: field.flag(),
  overview: field.flag({ description: 'Adds the field `overview`.' }),
  limit: field.limit(100, 1_000),
  offset: field.count(),
}
type Query = Values<typeof LIST_FIELDS>

type ServiceList = Static<typeof ServiceListSchema>

export const listServices = async (
  context: GatewayContext,
  caller: Principal,
  query: Query,
  warn: (text: string) => void,
): Promise<ServiceList> => {
  const blocked = context.calls?.blocked().map(({ service }) => service) ?? []
  const page = await pageOf(context, query, query.callable === false ? blocked : undefined, warn)
  const list = { ...page, services: page.services.map((service) => forCaller(context, caller, service)) }
  return blocked.length === 0 ? list : { ...list, not_callable: blocked.length }
}

/** @param among the only services to list. */
const pageOf = async (
  context: GatewayContext,
  query: Query,
  among: readonly CatalogService[] | undefined,
  warn: (text: string) => void,
): Promise<ServiceList> => {
  const { registry } = context
  const { name, developer, q, status, state, idle, protocol, version, flapping, sort, reverse, overview } = query
  const developerId = developer === '' ? undefined : (registry.names.holderOf(developer.toLowerCase())?.id ?? developer)
  const needsAll = [status, protocol, version, flapping, reverse, overview].some(Boolean)
  const chosen = among && cut(await readAll(context, byName(among)), query, developerId, sort)
  if (!query.implied) {
    if (chosen !== undefined) return chosen
    if (needsAll || q !== '' || (sort ?? state ?? idle) !== undefined)
      return cut(await allServices(context, false), query, developerId, sort)
    const { services, total } = registry.catalog.declared({ ...query, name: name || undefined, developerId })
    return { services: await readAll(context, services), total }
  }
  const { counts: states, total: size } = await registry.catalog.list({ order: 'worst', offset: 0, limit: 0 })
  if (chosen !== undefined) return { ...chosen, states }
  const isServed = !needsAll && [undefined, ORDERS.name, ORDERS.worst].includes(sort)
  if (isServed && (q === '' || size > READ_MAX)) {
    if (q !== '') warn(`q matches only names, because there are more than ${READ_MAX} services`)
    const order = sort === ORDERS.worst ? 'worst' : 'name'
    const accepts = acceptsOf(registry, query, developerId)
    const { services, total } = await registry.catalog.list({ ...query, order, isIdle: idle, accepts })
    return { services: await readAll(context, services), total, states }
  }
  if (size > READ_MAX) warn(`this filter or order covers only the ${READ_MAX} worst of ${size} services`)
  const order: Order | undefined = sort === ORDERS.worst ? (a, b) => rankOf(a) - rankOf(b) : sort
  return { ...cut(await allServices(context, true), query, developerId, order), states }
}

const cut = (
  all: readonly ServiceJson[],
  query: Query,
  developerId: string | undefined,
  order: Order | undefined,
): ServiceList => {
  const { reverse, overview, limit, offset } = query
  const found = all.filter(matcher(query, developerId))
  // The sort is stable, so equal services stay in the order of their names.
  if (order !== undefined) found.sort(order)
  if (reverse) found.reverse()
  return {
    services: found.slice(offset, offset + limit),
    total: found.length,
    ...(overview ? { overview: overviewOf(all) } : {}),
  }
}

const wordsOf = ({ q }: Query): readonly string[] => foldText(q).split(/\s+/).filter(Boolean)

const acceptsOf = ({ names }: Registry, query: Query, owner: string | undefined): CatalogQuery['accepts'] => {
  const [wanted, words] = [foldText(query.name), wordsOf(query)]
  if (wanted === '' && owner === undefined && words.length === 0) return undefined
  return ({ name, developerId }) => {
    if ((owner ?? developerId) !== developerId || (wanted !== '' && foldText(name) !== wanted)) return false
    const title = foldText(titleOf({ name, developerHandle: developerId && names.handleOf(developerId) }))
    return words.every((word) => title.includes(word))
  }
}

const matcher = (query: Query, developerId: string | undefined): ((service: ServiceJson) => boolean) => {
  const [name, protocol] = [foldText(query.name), foldText(query.protocol)]
  const words = wordsOf(query)
  const hasWords = (service: ServiceJson): boolean => {
    const described = foldText(`${service.developer_handle ?? ''}/${service.name} ${service.summary}`)
    return words.every((word) => described.includes(word))
  }
  return (service) =>
    (name === '' || foldText(service.name) === name) &&
    (developerId ?? service.developer_id) === service.developer_id &&
    (query.status ?? service.status) === service.status &&
    (query.state ?? service.state) === service.state &&
    (query.idle ?? service.idle) === service.idle &&
    (protocol === '' || service.protocols.some((one) => foldText(one) === protocol)) &&
    (query.version === '' || service.versions.includes(query.version)) &&
    (!query.flapping || service.flapping) &&
    (words.length === 0 || hasWords(service))
}

const overviewOf = (all: readonly ServiceJson[]): NonNullable<ServiceList['overview']> => {
  const counts = { down: 0, degraded: 0, healthy: 0, flapping: all.filter(({ flapping }) => flapping).length }
  for (const status of SERVICE_STATUSES) counts[status] = all.filter((one) => one.status === status).length
  const choices = (of: (service: ServiceJson) => string | string[]): string[] =>
    [...new Set(all.flatMap(of))].filter(Boolean).sort(natural).slice(0, CHOICES_MAX)
  return {
    ...counts,
    owners: choices(ownerOf),
    protocols: choices(({ protocols }) => protocols),
    versions: choices(({ versions }) => versions),
  }
}

interface Snapshot {
  readonly key: string
  readonly untilMs: number
  readonly services: Promise<readonly ServiceJson[]>
}

const snapshots = new WeakMap<Registry, Snapshot>()

/** Returns all services by name. Callers share the work until the next event. */
const allServices = (context: GatewayContext, hasImplied: boolean): Promise<readonly ServiceJson[]> => {
  const { registry, clock } = context
  const key = `${hasImplied} ${registry.events.cursor}`
  const known = snapshots.get(registry)
  if (known?.key === key && clock.monotonicMs() < known.untilMs) return known.services
  const services = (hasImplied ? worstServices(registry) : declaredServices(registry)).then((all) =>
    readAll(context, all),
  )
  snapshots.set(registry, { key, untilMs: clock.monotonicMs() + FRESH_MS, services })
  return services
}

const declaredServices = async ({ catalog }: Registry): Promise<readonly CatalogService[]> =>
  catalog.declared({ limit: Number.MAX_SAFE_INTEGER, offset: 0 }).services

const worstServices = async ({ catalog }: Registry): Promise<readonly CatalogService[]> => {
  const { services } = await catalog.list({ order: 'worst', offset: 0, limit: READ_MAX })
  return byName(services)
}

const byName = (services: readonly CatalogService[]): readonly CatalogService[] =>
  services.toSorted((a, b) => compareText(foldText(a.name), foldText(b.name)))

const readAll = async (context: GatewayContext, services: readonly CatalogService[]): Promise<ServiceJson[]> => {
  const all: ServiceJson[] = []
  const holders = new Map<string, string | undefined>()
  for await (const page of pagesOf(services))
    for (const reading of await Promise.all(page.map((service) => readService(context, service, holders))))
      if (reading !== undefined) all.push(reading.json)
  return all
}
