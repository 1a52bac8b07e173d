/**
 * Decides when the state that the catalog gives a service becomes an alert (W1). A failure counts once its instance has an
 * alert, so that it has lasted and the peers have confirmed it.
 */

import type { CatalogService } from '@rollcall/core'
import { isBroken, type ServiceHealth } from '@rollcall/core'
import type { EntityRecord, ServiceId, ServiceRecord, ServiceState } from '@rollcall/protocol'
import { isOpen, PLANNED, typeOf } from '../ledger/event-types.ts'
import type { AlertEvent } from '../ledger/rows.ts'
import { hasReturned, isNews, isReadmitted } from './entities.ts'
import {
  closing,
  type Description,
  type Finding,
  instancesIn,
  labelsOf,
  ownership,
  recoveryMs,
  type Scene,
  type Verdict,
} from './finding.ts'

/** The end of an instance. */
export interface Loss {
  readonly id: string
  readonly atMs: number
  readonly reason: string
  readonly cause?: string | undefined
  /** Labels of an instance that the registry no longer has. */
  readonly labels?: AlertEvent['labels']
}

/** What the alerts of its instances say about a service. */
interface Evidence {
  readonly records: EntityRecord[]
  readonly failed: Loss[]
  readonly stopped: Loss[]
  /** Instances with an open alert and without a replacement. */
  unrecovered: number
  /** Those of them that count as healthy, although no call has succeeded since. */
  readmitted: number
  /** Some instance has a state that may still turn out either way. */
  isPending: boolean
}

const TYPES: Readonly<Record<ServiceState, AlertEvent['type'] | undefined>> = {
  down: 'service.down',
  stopped: 'service.stopped',
  degraded: 'service.degraded',
  healthy: 'service.up',
  not_checked: 'service.up',
  unknown: undefined,
}
const SEVERITY: Readonly<Record<string, number>> = { 'service.degraded': 1, 'service.stopped': 2, 'service.down': 3 }

/** @param removed an instance that has just left the registry */
export const judgeService = (scene: Scene, id: ServiceId, removed: Loss | undefined): Verdict => {
  const { registry, ledger, floorMs, lastLabels } = scene
  const [service, health, latest] = [
    registry.catalog.get(id)?.declared?.record,
    registry.catalog.health(id),
    ledger.latest(id),
  ]
  if (service === undefined || health === undefined) {
    lastLabels.delete(id)
    return latest !== undefined && isOpen(latest) ? closing(latest, scene.upAfterMs) : undefined
  }
  const { records, failed, stopped, unrecovered, readmitted, isPending } = evidenceOf(scene, id)
  if (records.length > 0) lastLabels.set(id, labelsOf(records))
  const healthy = health.counts.healthy + health.counts.not_checked - readmitted
  const before = SEVERITY[latest === undefined ? '' : typeOf(latest)] ?? 0
  // An instance that failed and is now starting or unobserved has not recovered.
  const type =
    TYPES[health.is] === 'service.up' && before > 0 && unrecovered > 0 ? 'service.degraded' : TYPES[health.is]
  if (type === undefined || (healthy === 0 && (isPending || readmitted > 0))) return 'unclear'
  const severity = SEVERITY[type] ?? 0
  const isRecovery = healthy > 0 && severity < before
  const losses = [...failed, ...(healthy > 0 ? [] : [...stopped, ...(removed ? [removed] : [])])]
  const known = isRecovery ? undefined : losses.sort((a, b) => a.atMs - b.atMs).at(-1)
  // Between stopped and down, the histories of nodes can differ. Only a later loss counts, which they all know.
  const needsLoss = healthy === 0 && latest?.type === 'service.down'
  const isProven = needsLoss
    ? (known?.atMs ?? 0) > (latest.sinceMs ?? latest.atMs)
    : isRecovery || healthy === 0 || unrecovered > 0
  if (severity === before || !isProven) return isPending ? 'unclear' : undefined
  // An instance without a heartbeat has the time 0.
  const recalled = isRecovery || known?.atMs ? undefined : recordedStop(health, service)
  const cause = recalled ?? known
  const labels = cause?.labels ?? lastLabels.get(id)
  const broken = health.counts.failed + health.counts.failing + health.counts.suspect
  const finding = (holdMs: number): Finding => ({
    type: type === 'service.stopped' ? 'service.down' : type,
    holdMs,
    evidence: [latest?.id ?? '', cause?.id ?? ''],
    describe: () => ({
      ...(labels !== undefined && labels.length > 0 && { labels }),
      ...describeService(scene, service, records),
      healthy,
      failed: type === 'service.stopped' ? 0 : Math.max(unrecovered, broken),
      ...(cause && { sinceMs: cause.atMs }),
      ...(!isRecovery && explain(health, cause, failed)),
    }),
  })
  if (isRecovery) return finding(recoveryMs(scene, id))
  const isFailure = cause !== undefined && !PLANNED.has(cause.reason)
  // A service that never ran, or that ended before there were alerts.
  if (before === 0 && !isFailure && (cause?.atMs ?? 0) < floorMs) return undefined
  // The next instance may still be waiting to reconnect.
  if (recalled !== undefined && !scene.hadTimeToReturn(undefined)) return 'unclear'
  // A deployment may stop the last instance before it starts the next.
  return finding(isFailure ? 0 : scene.downAfterMs)
}

/** The reason tells a stop from an outage, so it follows the catalog. The last instance may stop while another has failed. */
const explain = (
  health: ServiceHealth,
  last: Loss | undefined,
  failed: readonly Loss[],
): Pick<Description, 'reason' | 'cause'> => {
  const isPlanned = last === undefined || PLANNED.has(last.reason)
  if (isPlanned && health.is === 'stopped') return { reason: last?.reason ?? 'stopped' }
  const { reason, cause } = (isPlanned ? failed.at(-1) : last) ?? { reason: 'silence', cause: health.cause }
  return { reason, ...(cause !== undefined && { cause }) }
}

/** A restart forgets which instance left last, but the history of its service has the time. */
const recordedStop = ({ last }: ServiceHealth, { registeredAtMs }: ServiceRecord): Loss | undefined => {
  // The history may be that of a removed service with the same name.
  if (last?.state !== 'stopped' || last.fromMs < registeredAtMs) return undefined
  return { id: String(last.fromMs), atMs: last.fromMs, reason: last.reason ?? 'stopped' }
}

export const describeService = (
  scene: Scene,
  service: Pick<CatalogService, 'id' | 'name' | 'developerId'>,
  records: readonly EntityRecord[],
): Description => ({
  name: service.name,
  serviceId: service.id,
  ...ownership(scene, service.developerId, records),
})

const evidenceOf = (scene: Scene, id: ServiceId): Evidence => {
  const evidence: Evidence = { records: [], failed: [], stopped: [], unrecovered: 0, readmitted: 0, isPending: false }
  let isStarting = false
  for (const { entityIds, health } of instancesIn(scene, id)) {
    const [instance] = entityIds
    const condition = scene.conditions.of(instance)
    const latest = entityIds.map((one) => scene.ledger.latest(one)).find(isOpen) ?? scene.ledger.latest(instance)
    if (condition.is !== 'gone') evidence.records.push(condition.record)
    // The peers know of an end that this node has missed. Sync will bring it.
    if (condition.is === 'gone' || (condition.is === 'stopped' && isBroken(health))) evidence.isPending = true
    else if (condition.is === 'stopped' || (condition.is === 'unknown' && health.is === 'stopped'))
      evidence.stopped.push({ id: instance, atMs: condition.lastBeatMs, reason: 'stopped' })
    else if (latest !== undefined && isOpen(latest) && !hasReturned(condition, latest)) {
      evidence.failed.push(lossOf(latest))
      if (health.reason !== 'replaced') evidence.unrecovered++
      if (isReadmitted(condition)) evidence.readmitted++
    } else if (condition.is === 'starting') isStarting = true
    else if (condition.is === 'unknown' || isNews(scene, condition, latest)) evidence.isPending = true
  }
  // After a planned stop, the next instance has its time to start.
  evidence.isPending ||= isStarting && evidence.failed.length === 0
  return evidence
}

export const lossOf = ({ subject, sinceMs, atMs, reason, cause, labels }: AlertEvent): Loss => ({
  id: subject,
  atMs: sinceMs ?? atMs,
  reason: reason ?? 'silence',
  cause,
  labels,
})
