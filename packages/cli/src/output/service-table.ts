/** The list of all services, as the dashboard has it. */
import type { Service, ServicePage } from '@rollcall/client'
import { cutText } from '@rollcall/protocol'
import type { Context } from '../program/context.ts'
import { countsInWords, painted, stateOfService } from './health.ts'
import { fullNameOf } from './service.ts'
import { table } from './table.ts'
import { ago } from './time.ts'

const CAUSE_CHARS_MAX = 80

const shortened = (text: string): string =>
  cutText(text, CAUSE_CHARS_MAX) === text ? text : `${cutText(text, CAUSE_CHARS_MAX - 1)}…`

const whyOf = ({ cause, since, flapping }: Service, nowMs: number): string =>
  [flapping ? 'flapping' : '', shortened(cause ?? ''), since ? ago(since, nowMs) : ''].filter(Boolean).join(', ')

export const serviceTable = (context: Context, services: readonly Service[]): readonly string[] => {
  const nowMs = context.nowMs()
  const whys = services.map((service) => whyOf(service, nowMs))
  return table(
    ['NAME', 'STATE', 'INSTANCES', 'UPTIME', 'TOOLS', 'URL', ...(whys.some(Boolean) ? ['WHY'] : [])],
    services.map((service, at) => [
      fullNameOf(service),
      painted(context.style, stateOfService(service)),
      countsInWords(service),
      typeof service.uptime_percent === 'number' ? `${service.uptime_percent} %` : '',
      service.tools_count ? String(service.tools_count) : '',
      `${service.entity_url ?? ''}${service.entity_url && service.counts.total > 1 ? ` +${service.counts.total - 1}` : ''}`,
      whys[at] ?? '',
    ]),
  )
}

export const listNotes = ({ services, total, states }: ServicePage): readonly string[] => [
  ...(total > services.length ? [`showing ${services.length} of ${total}; use --limit to see more`] : []),
  ...(states?.idle ? [`${states.idle} more stopped over a day ago; --status any shows their instances`] : []),
]
