import {
  addressOf,
  type EntityVitals,
  type Instance,
  type ServiceHealth,
  serviceIdOfEntity,
  type Vitals,
} from '@rollcall/core'
import { safeUrl } from '@rollcall/http'
import { cutText, type EntityRecord, ID_LABEL, type ServiceId } from '@rollcall/protocol'
import { sentenceOf } from '../formats/message.ts'
import type { AlertsInit } from '../init.ts'
import { isOpen, typeOf } from '../ledger/event-types.ts'
import type { Ledger } from '../ledger/ledger.ts'
import { type AlertEvent, TEXT_CHARS_MAX } from '../ledger/rows.ts'
import type { Conditions } from './conditions.ts'
import type { ToolNames } from './tool-names.ts'

/** What a judge may read. */
export interface Scene extends Pick<AlertsInit, 'registry' | 'clock'> {
  readonly vitals: Vitals
  /** Time for which an entity must be suspect, a node silent, or a service without instances. */
  readonly downAfterMs: number
  /** Time for which a recovery must last. */
  readonly upAfterMs: number
  readonly ledger: Ledger
  readonly conditions: Conditions
  /** Labels that each service had while it had instances. Filters must also match when the last one is gone. */
  readonly lastLabels: Map<string, Labels>
  /** Earlier failures are no news. */
  readonly floorMs: number
  /** False after a start, until agents and nodes have had their time to come back. */
  readonly isWarm: boolean
  /** False while a living entity may still be waiting to reconnect. */
  readonly hadTimeToReturn: (entity: EntityVitals | undefined) => boolean
  readonly toolNames: ToolNames
  /** Health of the services in the events of this tick. */
  readonly healths: Map<ServiceId, ServiceHealth | undefined>
  /** Their instances. */
  readonly instances: Map<ServiceId, readonly Instance[]>
}

/** A difference between the registry and the ledger. */
export interface Finding {
  readonly type: AlertEvent['type']
  /** Time for which it must last before it becomes an event. */
  readonly holdMs: number
  /** Gossiped facts from which the id of the event derives. */
  readonly evidence: readonly (string | number)[]
  /** Of an entity: what was last known of it. */
  readonly of?: EntityVitals | undefined
  /** @param seenMs time at which this node first had the finding */
  readonly describe: (seenMs: number) => Description
}

type Labels = NonNullable<AlertEvent['labels']>

export type Description = Omit<AlertEvent, 'kind' | 'id' | 'type' | 'subject' | 'atMs'>

/** `unclear`: no finding yet, and no event of the registry will announce one. */
export type Verdict = Finding | 'unclear' | undefined

export const FLAPS_WITHIN_MS = 3_600_000
export const DOUBLINGS_MAX = 5
/** Keeps an event far below the size of a row. */
const LABEL_CHARS_MAX = 30_000
export const NAME_CHARS_MAX = 200

/** Returns the time for which a recovery must last. It doubles with each one in the last hour that did not (W2). */
export const recoveryMs = ({ ledger, upAfterMs, clock }: Scene, subject: string): number => {
  const recent = ledger.chain(subject).filter(({ atMs }) => atMs > clock.wallMs() - FLAPS_WITHIN_MS)
  const recoveries = recent.filter(
    ({ type, ends }, at) =>
      type.endsWith('.up') ||
      ends === 'cluster.problem' ||
      (type === 'service.degraded' && recent[at - 1]?.type === 'service.down'),
  )
  return upAfterMs * 2 ** Math.min(recoveries.length, DOUBLINGS_MAX)
}

/** Reads the instances of a service once in a tick, because a thousand of them can fail together. */
export const instancesIn = ({ registry, instances }: Scene, id: ServiceId): readonly Instance[] => {
  const all = instances.get(id) ?? registry.catalog.instances(id)
  instances.set(id, all)
  return all
}

export const labelsOf = (records: readonly EntityRecord[]): Labels => {
  const all = records.flatMap(({ profile }) => Object.entries(profile.labels ?? {}))
  let chars = 0
  return [...new Map(all.map((label) => [JSON.stringify(label), label]))].flatMap(([text, label]) => {
    chars += text.length
    return chars <= LABEL_CHARS_MAX && label.every((text) => text.length <= TEXT_CHARS_MAX) ? [label] : []
  })
}

/** Returns the members by which receivers filter. */
export const ownership = (
  { registry }: Scene,
  team: EntityRecord['developerId'],
  records: readonly EntityRecord[],
): Pick<AlertEvent, 'team' | 'handle' | 'labels'> => {
  const labels = labelsOf(records)
  const handle = team && registry.names.handleOf(team)
  return { ...(team && { team }), ...(handle && { handle }), ...(labels.length > 0 && { labels }) }
}

export const describeEntity = (scene: Scene, record: EntityRecord): Description => {
  const { healths, registry } = scene
  const serviceId = serviceIdOfEntity(record)
  if (serviceId !== undefined && !healths.has(serviceId)) healths.set(serviceId, registry.catalog.health(serviceId))
  const health = serviceId && healths.get(serviceId)
  const [address, container] = [safeUrl(addressOf(record)), record.profile.labels?.[ID_LABEL]]
  return {
    name: record.name,
    ...(serviceId && { serviceId }),
    ...ownership(scene, record.developerId, [record]),
    ...(address && { address: cutText(address, NAME_CHARS_MAX) }),
    ...(container && { container: cutText(container, NAME_CHARS_MAX) }),
    ...(health && { healthy: health.counts.healthy, total: health.total }),
  }
}

/** Returns a finding that ends an alert whose subject is gone, or has no event for a recovery. */
export const closing = (open: AlertEvent, holdMs: number, lastBeatMs = open.lastBeatMs): Finding => ({
  type: 'closed',
  holdMs,
  evidence: [open.id],
  describe: () => ({ ...describeEnd(open), ...(lastBeatMs !== undefined && { lastBeatMs }) }),
})

/** Quotes the alert, so that its end makes sense to a person who has not seen its start. */
export const describeEnd = ({ remedy: _, ...open }: AlertEvent): Description =>
  isOpen(open) ? { name: open.name, ends: typeOf(open), cause: fitted(sentenceOf(open)) } : { name: open.name }

/** A row counts UTF-16 units, and `cutText` code points. */
export const fitted = (text: string): string => cutText(text, TEXT_CHARS_MAX / 2)
