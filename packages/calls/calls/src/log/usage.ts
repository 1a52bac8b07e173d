/** Reads from a summary which instances are slow, and which services nobody has called. */
import type { CallSummaryJson } from '@rollcall/answers'
import { type Registry, titleOf } from '@rollcall/core'
import { isoTime } from '@rollcall/http'
import { compareText, foldText } from '@rollcall/protocol'
import type { OfferedServices } from '../services/offered-services.ts'
import { type Filter, titleIn } from './line.ts'
import type { MergedSummary } from './merge.ts'
import { serviceHash } from './summary.ts'

export const instancesJson = (
  registry: Registry,
  { instances }: MergedSummary,
): Required<CallSummaryJson>['instances'] =>
  instances
    .map(({ key: [team = '', service = '', id = '', name = ''], calls, failed, refused = 0, time }) => ({
      service: titleIn(registry, { team, service }),
      id,
      name,
      calls,
      failed,
      refused,
      mean_ms: Math.round((time?.totalMs ?? 0) / calls),
      max_ms: time?.maxMs ?? 0,
    }))
    .sort((one, other) => compareText(one.service, other.service) || other.mean_ms - one.mean_ms)

/** Names only services of which the filter has counted every call. */
export const uncalledJson = (
  offers: OfferedServices,
  filter: Filter,
  found: MergedSummary,
): CallSummaryJson['uncalled'] => {
  if ((filter.tool ?? filter.subject ?? filter.note ?? filter.outcome ?? filter.requestId) !== undefined)
    return undefined
  const called = new Set(found.called)
  const uncalled = offers
    .all()
    .filter(
      ({ service: { developerId = '', name } }) =>
        (filter.reader?.teams.includes(developerId) ?? true) &&
        (filter.team ?? developerId) === developerId &&
        foldText(filter.name ?? name) === foldText(name) &&
        !called.has(serviceHash([developerId, name])),
    )
  return {
    services: uncalled.map(({ service }) => titleOf(service)).sort(compareText),
    since: isoTime(found.sinceMs),
    complete: !found.hasMore && [...found.unanswered, ...found.gaps].length === 0,
  }
}
