/** Derives the state of a service from the events of its instances, so that nodes agree on it (W1). */
import type { CatalogService } from '@rollcall/core'
import type { EntityRecord, ServiceId, ServiceRecord } from '@rollcall/protocol'
import { isOpen } from '../event-types.ts'
import type { AlertEvent } from '../ledger/rows.ts'
import { hasReturned, isNews } from './entities.ts'
import {
  closing,
  type Description,
  type Finding,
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

interface Census {
  readonly records: EntityRecord[]
  healthy: number
  readonly failed: Loss[]
  /** Failed instances without a replacement. */
  missing: number
  readonly stopped: Loss[]
  /** Instances that fail and have no event yet. */
  unclear: number
}

const PLANNED: ReadonlySet<string> = new Set(['stopped', 'revoked'])
const SEVERITY: Readonly<Record<string, number>> = { 'service.degraded': 1, 'service.down': 2 }

/** @param removed an instance that has just left the registry */
export const judgeService = (scene: Scene, id: ServiceId, removed: Loss | undefined): Verdict => {
  const { vitals, ledger, floorMs, lastLabels } = scene
  const [service, latest] = [vitals.service(id), ledger.latest(id)]
  if (service === undefined) {
    lastLabels.delete(id)
    return latest !== undefined && isOpen(latest) ? closing(latest, scene.upAfterMs) : undefined
  }
  const census = censusOf(scene, id)
  if (census.records.length > 0) lastLabels.set(id, labelsOf(census.records))
  const before = SEVERITY[latest?.type ?? ''] ?? 0
  const type = stateOf(census, before)
  if (type === undefined) return 'unclear'
  const severity = SEVERITY[type] ?? 0
  if (severity === before) return census.unclear > 0 ? 'unclear' : undefined
  const losses =
    type === 'service.down' ? [...census.failed, ...census.stopped, ...(removed ? [removed] : [])] : census.failed
  const known = severity > before ? losses.sort((a, b) => a.atMs - b.atMs).at(-1) : undefined
  // An instance without a heartbeat has the time 0.
  const recalled = severity > before && !known?.atMs ? recordedStop(scene, service) : undefined
  const cause = recalled ?? known
  const labels = cause?.labels ?? lastLabels.get(id)
  const finding = (holdMs: number): Finding => ({
    type,
    holdMs,
    evidence: [latest?.id ?? '', cause?.id ?? ''],
    describe: () => ({
      ...(labels !== undefined && labels.length > 0 && { labels }),
      ...describeService(scene, service, census.records),
      healthy: census.healthy,
      failed: census.missing,
      ...(cause && { reason: cause.reason, sinceMs: cause.atMs }),
      ...(cause?.cause !== undefined && { cause: cause.cause }),
    }),
  })
  if (severity < before) return finding(recoveryMs(scene, id))
  const isFailure = cause !== undefined && !PLANNED.has(cause.reason)
  // A service that never ran, or that ended before there were alerts.
  if (before === 0 && !isFailure && (cause?.atMs ?? 0) < floorMs) return undefined
  // The next instance may still be waiting to reconnect.
  if (recalled !== undefined && !scene.hadTimeToReturn(undefined)) return 'unclear'
  // A deployment may stop the last instance before it starts the next.
  return finding(isFailure ? 0 : scene.downAfterMs)
}

/** A restart forgets which instance left last, but the history of its service has the time. */
const recordedStop = ({ registry }: Scene, { id, registeredAtMs }: ServiceRecord): Loss | undefined => {
  const last = registry.catalog.health(id)?.last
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

const stateOf = ({ healthy, missing, unclear }: Census, before: number): string | undefined => {
  if (healthy === 0) return unclear > 0 ? undefined : 'service.down'
  return (unclear > 0 && before > 0) || missing > 0 ? 'service.degraded' : 'service.up'
}

const censusOf = (scene: Scene, id: ServiceId): Census => {
  const census: Census = { records: [], healthy: 0, failed: [], missing: 0, stopped: [], unclear: 0 }
  let starting = 0
  for (const { entityIds, health } of scene.registry.catalog.instances(id)) {
    const [instance] = entityIds
    const condition = scene.conditions.of(instance)
    const latest = entityIds.map((one) => scene.ledger.latest(one)).find(isOpen) ?? scene.ledger.latest(instance)
    if (condition.is === 'gone') continue
    census.records.push(condition.record)
    if (condition.is === 'stopped' || (condition.is === 'unknown' && health.is === 'stopped'))
      census.stopped.push({ id: instance, atMs: condition.lastBeatMs, reason: 'stopped' })
    else if (latest !== undefined && isOpen(latest) && !hasReturned(condition, latest)) {
      census.failed.push(lossOf(latest))
      if (health.reason !== 'replaced') census.missing++
    } else if (condition.is === 'healthy') census.healthy++
    else if (condition.is === 'starting') starting++
    else if (condition.is === 'unknown' || isNews(scene, condition, latest)) census.unclear++
  }
  // After a planned stop, the next instance has its time to start.
  if (census.healthy + census.failed.length === 0) census.unclear += starting
  return census
}

export const lossOf = ({ subject, sinceMs, atMs, reason, cause, labels }: AlertEvent): Loss => ({
  id: subject,
  atMs: sinceMs ?? atMs,
  reason: reason ?? 'silence',
  cause,
  labels,
})
