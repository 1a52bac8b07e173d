/** The list of all services, as the dashboard has it. */
import type { Service, ServicePage } from '@rollcall/client'
import { cutText } from '@rollcall/protocol'
import { ago, type Terminal, table } from '@rollcall/terminal'
import { blockOf } from '@rollcall/utils/service-use'
import { callsInWords, countsInWords, painted, stateOfService } from './health.ts'
import { fullNameOf } from './service.ts'

const CAUSE_CHARS_MAX = 80

const shortened = (text: string): string =>
  cutText(text, CAUSE_CHARS_MAX) === text ? text : `${cutText(text, CAUSE_CHARS_MAX - 1)}…`

const whyOf = (service: Service, nowMs: number): string => {
  const { cause = '', since, flapping } = service
  const parts = [blockOf(service)?.cause, flapping && 'flapping', shortened(cause), since && ago(since, nowMs)]
  return parts.filter(Boolean).join(', ')
}

export const serviceTable = (terminal: Terminal, services: readonly Service[]): readonly string[] => {
  const nowMs = Date.now()
  const whys = services.map((service) => whyOf(service, nowMs))
  return table(
    ['NAME', 'STATE', 'INSTANCES', 'UPTIME', 'TOOLS', 'URL', ...(whys.some(Boolean) ? ['WHY'] : [])],
    services.map((service, at) => [
      fullNameOf(service),
      painted(terminal.style, stateOfService(service)) + callsInWords(terminal.style, service),
      countsInWords(service),
      typeof service.uptime_percent === 'number' ? `${service.uptime_percent} %` : '',
      service.tools_count ? String(service.tools_count) : '',
      `${service.entity_url ?? ''}${service.entity_url && service.counts.total > 1 ? ` +${service.counts.total - 1}` : ''}`,
      whys[at] ?? '',
    ]),
  )
}

const REMEDIES_MAX = 3

/** Names each remedy once, with the services that need it. */
const remedyNotes = (services: readonly Service[]): readonly string[] => {
  const names = new Map<string, readonly string[]>()
  for (const service of services) {
    const remedy = blockOf(service)?.remedy
    if (remedy !== undefined) names.set(remedy, [...(names.get(remedy) ?? []), fullNameOf(service)])
  }
  const notes = [...names].map(
    ([remedy, [first, ...rest]]) => `${first}${rest.length > 0 ? ` and ${rest.length} more` : ''}: ${remedy}`,
  )
  return notes.length > REMEDIES_MAX
    ? [...notes.slice(0, REMEDIES_MAX), 'rollcall info NAME has the other remedies']
    : notes
}

export const listNotes = ({ services, total, states }: ServicePage): readonly string[] => [
  ...remedyNotes(services),
  ...(total > services.length ? [`showing ${services.length} of ${total}; use --limit to see more`] : []),
  ...(states?.idle ? [`${states.idle} more stopped over a day ago; --status any shows their instances`] : []),
]
