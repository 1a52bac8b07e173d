/** Converts services to JSON. What a service offers is what its instances registered. */
import {
  type CatalogService,
  type EntityView,
  type Instance,
  isRouted,
  isUp,
  type NameClaim,
  type Registry,
  routableOrAll,
  type ServiceHealth,
  type ServiceSummary,
  type ServiceView,
  titleOf,
} from '@rollcall/core'
import { isoTime, safeUrl } from '@rollcall/http'
import { formatKey, protocolsOf, SERVICE_STATES, type ServiceState } from '@rollcall/protocol'
import { type Static, Type } from '@sinclair/typebox'
import { RelayUrl, sharedRelayJson } from './relay-view.ts'
import { percentOf, UptimePercent } from './uptime-view.ts'

const Time = Type.String({ format: 'date-time' })
const Count = (description: string) => Type.Integer({ description })

export const SERVICE_STATUSES = ['down', 'degraded', 'healthy'] as const

const STATUS_OF: Readonly<Record<ServiceState, (typeof SERVICE_STATUSES)[number]>> = {
  down: 'down',
  degraded: 'degraded',
  unknown: 'down',
  healthy: 'healthy',
  not_checked: 'healthy',
  stopped: 'down',
}
/** Instances whose profiles describe a service. */
const DESCRIBED_MAX = 1_000

export const ServiceSchema = Type.Object({
  service_id: Type.String({ description: 'Derived from the owner and the name.' }),
  name: Type.String(),
  title: Type.String({ description: 'TEAM/NAME, or the name if the owner has no handle.' }),
  implied: Type.Boolean({ description: 'Nobody declared it. It consists of the entities with this owner and name.' }),
  developer_id: Type.String({ description: 'Empty for an implied service without a developer.' }),
  developer_handle: Type.Optional(Type.String()),
  fqan: Type.Optional(Type.String({ description: 'registry-host/handle/name. Absent if the owner has no handle.' })),
  relay_url: RelayUrl,
  holds_name: Type.Boolean({ description: 'True if the name without a handle reaches this service.' }),
  name_rival: Type.Optional(
    Type.Object(
      {
        id: Type.String({ description: 'Id of a service or of an entity.' }),
        name: Type.String(),
        developer_id: Type.Optional(Type.String()),
        developer_handle: Type.Optional(Type.String()),
      },
      {
        description:
          'The holder of the name without a handle. If holds_name is true: an older claim, which gets the name when the entities of the owner with this name are gone.',
      },
    ),
  ),
  state: Type.String({ enum: [...SERVICE_STATES] }),
  cause: Type.Optional(Type.String({ description: 'Of the latest instance that failed, starts or is unknown.' })),
  since: Type.Optional(Type.String({ format: 'date-time', description: 'Absent while all is well.' })),
  idle: Type.Boolean({ description: 'It has been stopped for more than a day.' }),
  status: Type.String({
    enum: [...SERVICE_STATUSES],
    description: 'The state in three words: stopped and unknown are down, and not_checked is healthy.',
  }),
  counts: Type.Object({
    total: Count('Instances that should run: all but the stopped ones.'),
    healthy: Count('Active and not suspect.'),
    not_checked: Count('Listed by a watcher that has no check for them.'),
    suspect: Count('Active, but their connection is lost.'),
    unknown: Count('Their watchers are gone.'),
    failed: Count('Inactive after a silence, a failed check or an exit.'),
    stopped: Count('Signed off as planned, replaced, or not yet started.'),
    starting: Count('Those of the stopped ones that have not been healthy yet.'),
  }),
  down: Type.Optional(
    Type.Object(
      {
        since: Time,
        state: Type.String({ description: 'suspect, failed, stopped or unknown.' }),
        reason: Type.Optional(Type.String({ description: 'As in the periods of the history.' })),
      },
      { description: 'How a service that is down lost its last instance. Absent if none has run yet.' },
    ),
  ),
  uptime_percent: UptimePercent,
  flapping: Type.Boolean({ description: 'Instances failed three times in 15 minutes, and came back in between.' }),
  summary: Type.String({ description: 'Of the newest instance.' }),
  entity_url: Type.Optional(Type.String({ description: 'Of the newest instance, a healthy one if there is any.' })),
  tools_count: Count('Of the newest instance.'),
  versions: Type.Array(Type.String(), { description: 'Of the active instances, or of all if none is active.' }),
  protocols: Type.Array(Type.String()),
  keys: Type.Array(Type.Object({ public_key: Type.String(), until: Type.Optional(Time) }), {
    description: 'Keys of the secrets that may create instances. Those of earlier secrets have an end.',
  }),
  revoked_keys: Type.Optional(
    Type.Array(Type.String(), { description: 'Keys of the latest secrets that were rotated without an overlap.' }),
  ),
  expire_seconds: Type.Number({
    description: "Time after which inactive instances disappear, unless a team's watcher lists them. 0: never.",
  }),
  mcp_name: Type.Optional(Type.String({ description: 'Name in the MCP registry that the owner has reserved.' })),
  created_at: Time,
  updated_at: Time,
})
export type ServiceJson = Static<typeof ServiceSchema>

/** A service as of one moment. */
export interface ServiceReading {
  readonly service: CatalogService
  readonly entities: readonly EntityView[]
  readonly instances: readonly Instance[]
  readonly json: ServiceJson
}

/** Returns undefined if the service was removed meanwhile. */
export const readService = async (
  { catalog, history }: Pick<Registry, 'catalog' | 'history'>,
  service: CatalogService,
  /** The services that names mean, as far as other rows of a list have asked. */
  holders: Map<string, string | undefined> = new Map(),
): Promise<ServiceReading | undefined> => {
  const { id, name, developerId, developerHandle, declared } = service
  const past = await history.summary(id)
  const [health, entities, instances] = [catalog.health(id), catalog.entities(id), catalog.instances(id)]
  if (health === undefined) return undefined
  const holdsName = (): boolean => {
    const found = holders.has(name) ? undefined : catalog.find(name)
    if (found !== undefined) holders.set(name, found.ok ? found.value.id : undefined)
    return holders.get(name) === id
  }
  const json = {
    service_id: id,
    name,
    title: titleOf(service),
    implied: declared === undefined,
    developer_id: developerId ?? '',
    ...(developerHandle !== undefined && { developer_handle: developerHandle }),
    ...(declared === undefined ? impliedJson(entities, holdsName()) : declaredJson(declared)),
    ...healthJson(health, past),
    ...offerJson(entities, instances),
  }
  return { service, entities, instances, json }
}

const declaredJson = ({ record, fqan, rival, holdsName, expireMs }: ServiceView) => ({
  ...(fqan !== undefined && { fqan }),
  holds_name: holdsName,
  ...(record.mcpName !== undefined && { mcp_name: record.mcpName.name }),
  ...(rival !== undefined && { name_rival: rivalJson(rival) }),
  keys: record.keys.map(({ publicKey, untilMs }) => ({
    public_key: formatKey(publicKey),
    ...(untilMs !== undefined && { until: isoTime(untilMs) }),
  })),
  ...(record.revokedKeys.length > 0 && { revoked_keys: [...record.revokedKeys] }),
  expire_seconds: expireMs / 1_000,
  created_at: isoTime(record.registeredAtMs),
  updated_at: isoTime(record.updatedAtMs),
})

const impliedJson = (entities: readonly EntityView[], holdsName: boolean) => ({
  holds_name: holdsName,
  keys: [],
  expire_seconds: 0,
  created_at: isoTime(entities.reduce((ms, { record }) => Math.min(ms, record.registeredAtMs), 2 ** 44)),
  updated_at: isoTime(entities.reduce((ms, { record }) => Math.max(ms, record.updatedAtMs), 0)),
})

const healthJson = (
  { is, counts, total, cause, sinceMs, isIdle }: ServiceHealth,
  past: ServiceSummary | undefined,
) => ({
  state: is,
  ...(cause !== undefined && { cause }),
  ...(sinceMs !== undefined && { since: isoTime(sinceMs) }),
  idle: isIdle,
  status: STATUS_OF[is],
  counts: { total, ...counts, stopped: counts.stopped + counts.starting },
  ...((is === 'down' || is === 'stopped') && downJson(past?.last)),
  uptime_percent: past === undefined || is === 'not_checked' ? null : percentOf(past),
  flapping: past?.isFlapping ?? false,
})

const offerJson = (entities: readonly EntityView[], instances: readonly Instance[]) => {
  const active = entities.filter(isRouted)
  const ids = new Set(
    instances.flatMap(({ health, entityIds }) => (isUp(health) || health.is === 'suspect' ? entityIds[0] : [])),
  )
  const shown = [active.filter(({ id }) => ids.has(id)), active].find(({ length }) => length > 0) ?? entities
  const newest = shown.toSorted((a, b) => b.record.registeredAtMs - a.record.registeredAtMs)
  const profiles = newest.slice(0, DESCRIBED_MAX).map(({ record }) => record.profile)
  const offered = routableOrAll(newest)[0]?.record.profile
  const url = offered?.serviceEndpoint ?? offered?.url
  return {
    ...sharedRelayJson(shown.find(({ relayUrl }) => relayUrl !== undefined)),
    summary: profiles[0]?.summary ?? '',
    ...(url ? { entity_url: safeUrl(url) } : {}),
    tools_count: profiles[0]?.tools?.count ?? 0,
    versions: [...new Set(profiles.flatMap(({ version }) => version ?? []))],
    protocols: [...new Set(profiles.flatMap(({ capabilitySummary }) => protocolsOf(capabilitySummary)))],
  }
}

const downJson = (last: ServiceSummary['last']): Pick<ServiceJson, 'down'> => {
  if (last === undefined || last.state === 'healthy') return {}
  const { fromMs, state, reason } = last
  return { down: { since: isoTime(fromMs), state, ...(reason === undefined ? {} : { reason }) } }
}

const rivalJson = ({ id, name, developerId, developerHandle }: NameClaim): NonNullable<ServiceJson['name_rival']> => ({
  id,
  name,
  ...(developerId === undefined ? {} : { developer_id: developerId }),
  ...(developerHandle === undefined ? {} : { developer_handle: developerHandle }),
})
