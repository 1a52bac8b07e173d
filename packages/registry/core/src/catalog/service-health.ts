/** Derives the health of a service from its instances (H5). */
import { causeOf, INSTANCE_STATES, type InstanceState, type ServiceState } from '@rollcall/protocol'
import type { Instance, ServiceHealth } from '../api/catalog.ts'
import type { ServiceSummary } from '../api/history.ts'

/** Time after which lists fold a stopped service away. */
const IDLE_MS = 86_400_000
const ZEROS = Object.fromEntries(INSTANCE_STATES.map((state) => [state, 0])) as ServiceHealth['counts']

/** The instances that explain the state of a service, in order of preference. */
const EXPLAINED_BY: Readonly<Record<ServiceState, readonly InstanceState[]>> = {
  down: ['failed', 'failing', 'suspect'],
  degraded: ['failed', 'failing', 'suspect'],
  unknown: ['unknown'],
  healthy: [],
  not_checked: [],
  stopped: ['starting', 'stopped'],
}

export interface ServicePast {
  readonly createdAtMs: number
  /** How a declared service lost its last instance. An outage lasts when the instances expire. */
  readonly last: ServiceSummary['last']
}

export const serviceHealth = (instances: readonly Instance[], past: ServicePast, nowMs: number): ServiceHealth => {
  const counts = { ...ZEROS }
  for (const { health } of instances) counts[health.is]++
  const total = instances.length - counts.stopped - counts.starting
  const { last } = past
  if (total === 0 && (last?.state === 'failed' || last?.state === 'suspect'))
    return { is: 'down', counts, total, sinceMs: last.fromMs, cause: pastCause(last.reason), isIdle: false, last }
  const is = stateOf(counts)
  const [latest] = EXPLAINED_BY[is].flatMap((state) =>
    instances.filter(({ health }) => health.is === state).sort((a, b) => (b.sinceMs ?? 0) - (a.sinceMs ?? 0)),
  )
  const sinceMs = latest?.sinceMs ?? (is === 'stopped' ? (last?.fromMs ?? past.createdAtMs) : undefined)
  const isIdle = is === 'stopped' && nowMs - (sinceMs ?? nowMs) > IDLE_MS
  const cause = latest?.health.reason === 'replaced' ? undefined : latest?.health.cause
  return { is, counts, total, sinceMs, cause, isIdle, last }
}

const pastCause = (reason: string | undefined): string | undefined =>
  causeOf(reason === 'crashed' || reason === 'expired' ? 'silence' : (reason ?? 'connection_lost'))

const stateOf = ({
  healthy,
  not_checked,
  suspect,
  failed,
  failing,
  unknown,
}: ServiceHealth['counts']): ServiceState => {
  if (failed + failing + suspect > 0) return healthy + not_checked + unknown > 0 ? 'degraded' : 'down'
  if (healthy > 0) return 'healthy'
  if (not_checked > 0) return 'not_checked'
  return unknown > 0 ? 'unknown' : 'stopped'
}
