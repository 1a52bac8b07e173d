/** Version 2 of the API of Alertmanager. It knows states, so a recovery is the end of an alert and not one of its own. */

import { isOpen, typeOf } from '../ledger/event-types.ts'
import { byTime, type Ledger } from '../ledger/ledger.ts'
import type { AlertEvent } from '../ledger/rows.ts'
import type { Format, RenderContext } from './format.ts'
import { iso, linkOf, type Message, sentenceOf } from './message.ts'

/** An alert ends by itself if no node repeats it within this time. A change of tools, a use of the key and a test fire this long. */
const FIRING_MS = 300_000
const PATH = '/api/v2/alerts'

const NAMES: Readonly<Record<string, string>> = {
  'entity.down': 'RollcallEntityDown',
  'service.degraded': 'RollcallServiceDegraded',
  'service.down': 'RollcallServiceDown',
  'service.stopped': 'RollcallServiceStopped',
  'tools.changed': 'RollcallToolsChanged',
  'node.down': 'RollcallNodeDown',
  'watcher.down': 'RollcallWatcherDown',
  'calls.down': 'RollcallCallsDown',
  'approval.waiting': 'RollcallApprovalWaiting',
  'access.differs': 'RollcallAccessDiffers',
  'token.expiring': 'RollcallTokenExpiring',
  'key.used': 'RollcallKeyUsed',
  'cluster.problem': 'RollcallProblem',
  test: 'RollcallTest',
}

const isCritical = (event: AlertEvent): boolean =>
  event.severity === 'error' || (typeOf(event).endsWith('.down') && event.type !== 'entity.down')

/** Returns the events whose alerts fire, or have just ended. */
const firingIn = (ledger: Ledger, nowMs: number): AlertEvent[] =>
  [...ledger.chains()].flatMap((chain) =>
    chain.filter((event) => isOpen(event) && (ledger.endOf(event)?.atMs ?? nowMs) > nowMs - FIRING_MS),
  )

const bodyOf = ({ events }: Message, { ledger, isWanted, nowMs, nodeUrl }: RenderContext): string => {
  const withEnded = events.flatMap((event) => {
    const chain = ledger.chainOf(event)
    // Two nodes can report one change, and Alertmanager may have either.
    const before = chain.slice(0, Math.max(0, chain.indexOf(event)))
    const ended = before.slice(before.findLastIndex((one, _, all) => typeOf(one) !== typeOf(all.at(-1) ?? one)) + 1)
    return [...ended.filter(isOpen), event]
  })
  // Alertmanager takes events with equal labels for one alert, and an older one could end it.
  const newest = new Map(
    withEnded.toSorted(byTime).map((event) => [`${typeOf(event)} ${event.subject} ${event.toolsHash}`, event]),
  )
  const alerts = [...newest.values()]
    .filter((event) => event.type in NAMES && isWanted(event))
    .map((event) => {
      const [type, end] = [typeOf(event), ledger.endOf(event)]
      return {
        // No label names the sender or a reason, because different labels would be different alerts.
        labels: {
          alertname: NAMES[type],
          severity: isCritical(event) ? 'critical' : 'warning',
          kind: type === 'cluster.problem' ? event.reason : undefined,
          subject: event.subject,
          name: event.name,
          service_id: event.serviceId,
          team: event.handle ?? event.team,
          tools_hash: event.toolsHash,
        },
        annotations: { summary: sentenceOf(event), event_id: event.id, reason: event.reason, end_event_id: end?.id },
        generatorURL: linkOf(event, nodeUrl),
        startsAt: iso(Math.min(event.atMs, nowMs)),
        endsAt: iso(end === undefined ? nowMs + FIRING_MS : Math.min(end.atMs, nowMs)),
      }
    })
  return JSON.stringify(alerts)
}

export const alertmanager: Format = {
  render: (message, context) => ({ headers: {}, body: bodyOf(message, context) }),
  recognizes: ({ pathname }) => pathname.endsWith(PATH),
  endpointOf: (url) => {
    const whole = new URL(url)
    if (!url.pathname.endsWith(PATH)) whole.pathname = url.pathname.replace(/\/$/, '') + PATH
    return whole
  },
  firingIn,
}
