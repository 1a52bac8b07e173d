/** Converts services to JSON. What a service offers is what its instances registered. */
import type { EntityView, NameClaim, ServiceSummary, ServiceView } from '@rollcall/core'
import { formatKey, protocolsOf } from '@rollcall/protocol'
import { type Static, Type } from '@sinclair/typebox'
import { isoTime } from './entity-view.ts'
import { RelayUrl, sharedRelayJson } from './relay-view.ts'
import { EntityRef } from './schemas.ts'
import { percentOf, UptimePercent } from './uptime-view.ts'

const Time = Type.String({ format: 'date-time' })
const Count = (description: string) => Type.Integer({ description })

export const SERVICE_STATUSES = ['down', 'degraded', 'healthy'] as const

export const ServiceSchema = Type.Object({
  service_id: Type.String({ description: 'Derived from the key of the owner and the name.' }),
  name: Type.String(),
  developer_id: Type.String(),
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
  status: Type.Union(
    SERVICE_STATUSES.map((status) => Type.Literal(status)),
    { description: 'down: no instance is healthy. degraded: some are suspect or have failed.' },
  ),
  counts: Type.Object({
    total: Count('Instances that should run: healthy, suspect and failed ones.'),
    healthy: Count('Active and not suspect.'),
    suspect: Count('Active, but their connection is lost.'),
    failed: Count('Inactive after a silence, a failed check or an exit.'),
    stopped: Count('Signed off as planned, or not yet started.'),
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
  versions: Type.Array(Type.String(), { description: 'Of the active instances, or of all if none is active.' }),
  protocols: Type.Array(Type.String()),
  keys: Type.Array(Type.Object({ public_key: Type.String(), until: Type.Optional(Time) }), {
    description: 'Keys of the secrets that may create instances. Those of earlier secrets have an end.',
  }),
  expire_seconds: Type.Number({ description: 'Time after which inactive instances disappear.' }),
  created_at: Time,
  updated_at: Time,
})
export type ServiceJson = Static<typeof ServiceSchema>

export const ServiceDetailSchema = Type.Object({
  ...ServiceSchema.properties,
  instances: Type.Array(EntityRef, { description: 'The selected instances: healthy ones first, then by id.' }),
  instances_total: Type.Integer({ description: 'Number of selected instances on all pages.' }),
})

export const INSTANCE_STATES = ['healthy', 'suspect', 'failed', 'stopped'] as const
export type InstanceState = (typeof INSTANCE_STATES)[number]

export const stateOf = ({ status, suspect, inactiveReason = 'stopped' }: EntityView): InstanceState => {
  if (status === 'active') return suspect === true ? 'suspect' : 'healthy'
  return inactiveReason === 'stopped' || inactiveReason === 'goodbye' ? 'stopped' : 'failed'
}

export const countsOf = (instances: readonly EntityView[]): ServiceJson['counts'] => {
  const counts = { healthy: 0, suspect: 0, failed: 0, stopped: 0 }
  for (const instance of instances) counts[stateOf(instance)]++
  return { total: instances.length - counts.stopped, ...counts }
}

const statusOf = ({ healthy, total }: ServiceJson['counts']): ServiceJson['status'] => {
  if (healthy === 0) return 'down'
  return healthy < total ? 'degraded' : 'healthy'
}

export const serviceJson = (
  view: ServiceView,
  instances: readonly EntityView[],
  past: ServiceSummary | undefined,
): ServiceJson => {
  const { record, developerHandle, fqan, rival } = view
  const active = instances.filter(({ status }) => status === 'active')
  const profiles = (active.length > 0 ? active : instances)
    .toSorted((a, b) => b.record.registeredAtMs - a.record.registeredAtMs)
    .map((instance) => instance.record.profile)
  const counts = countsOf(instances)
  return {
    service_id: view.id,
    name: record.name,
    developer_id: record.developerId,
    ...(developerHandle === undefined ? {} : { developer_handle: developerHandle }),
    ...(fqan === undefined ? {} : { fqan }),
    ...sharedRelayJson((active.length > 0 ? active : instances).find(({ relayUrl }) => relayUrl !== undefined)),
    holds_name: view.holdsName,
    ...(rival === undefined ? {} : { name_rival: rivalJson(rival) }),
    status: statusOf(counts),
    counts,
    ...(counts.healthy === 0 ? downJson(past?.last) : {}),
    uptime_percent: past === undefined ? null : percentOf(past),
    flapping: past?.isFlapping ?? false,
    summary: profiles[0]?.summary ?? '',
    versions: [...new Set(profiles.flatMap(({ version }) => version ?? []))],
    protocols: [...new Set(profiles.flatMap(({ capabilitySummary }) => protocolsOf(capabilitySummary)))],
    keys: record.keys.map(({ publicKey, untilMs }) => ({
      public_key: formatKey(publicKey),
      ...(untilMs === undefined ? {} : { until: isoTime(untilMs) }),
    })),
    expire_seconds: view.expireMs / 1_000,
    created_at: isoTime(record.registeredAtMs),
    updated_at: isoTime(record.updatedAtMs),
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
