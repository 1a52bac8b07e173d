/** Converts services to JSON. What a service offers is what its instances registered. */
import type { SERVICE_STATUSES, ServiceJson } from '@rollcall/answers'
import {
  type CatalogService,
  type EntityView,
  type Instance,
  isRouted,
  isUp,
  type NameClaim,
  type Principal,
  type Registry,
  routableOrAll,
  type ServiceHealth,
  type ServiceSummary,
  type ServiceView,
  titleOf,
} from '@rollcall/core'
import { isoTime, safeUrl } from '@rollcall/http'
import type { CallsPort } from '@rollcall/module'
import { formatKey, protocolsOf, type ServiceId, type ServiceState } from '@rollcall/protocol'
import { sharedRelayJson } from './relay-view.ts'
import { percentOf } from './uptime-view.ts'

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

/** A service as of one moment. */
export interface ServiceReading {
  readonly service: CatalogService
  readonly entities: readonly EntityView[]
  readonly instances: readonly Instance[]
  readonly json: ServiceJson
}

interface Sources {
  readonly registry: Registry
  readonly calls?: CallsPort | undefined
}

/** Returns undefined if the service was removed meanwhile. */
export const readService = async (
  { registry: { catalog, history }, calls }: Sources,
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
    ...callsJson(calls, entities),
    ...offerJson(entities, instances),
  }
  return { service, entities, instances, json }
}

/** Adds whether this caller may call the service. It returns a copy, because callers share the rows of a list. */
export const forCaller = ({ registry, calls }: Sources, caller: Principal, json: ServiceJson): ServiceJson => {
  if ((json.calls ?? json.relay) === undefined) return json
  return { ...json, ...callsJson(calls, registry.catalog.entities(json.service_id as ServiceId), caller) }
}

const callsJson = (
  port: Sources['calls'],
  entities: readonly EntityView[],
  caller?: Principal,
): Pick<ServiceJson, 'calls' | 'relay'> => {
  const calls = port?.stateOf(entities, caller)
  const relay = calls === undefined ? port?.relayStateOf(entities, caller) : undefined
  return { ...(calls && { calls }), ...(relay && { relay }) }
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
    instances.flatMap(({ health, entityIds }) =>
      isUp(health) || health.is === 'suspect' || health.is === 'failing' ? entityIds[0] : [],
    ),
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
