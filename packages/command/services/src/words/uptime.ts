/** Formats the answer of `GET /v1/history/ID`. The dashboard uses the same words. */
import type { Received, UptimeSchema } from '@rollcall/answers'
import { facts, type Style, span, table } from '@rollcall/terminal'
import { clockTime } from './timeline.ts'

export type UptimeReport = Received<typeof UptimeSchema>
type Period = UptimeReport['periods'][number]

const REASONS: Readonly<Record<string, string>> = {
  check_failed: 'check failed',
  calls_failed: 'calls failed',
  expired: 'instances expired',
  revoked: 'secret rotated',
  no_record: 'before the history starts',
  node_away: 'this node was down or not ready',
  cut_off: 'cut off from its node',
  not_registered: 'not registered',
  unobserved: 'no watcher observed it',
  not_checked: 'not checked',
}

const duration = (seconds: number): string => (seconds > 0 && seconds < 1 ? '<1 s' : span(Math.round(seconds)))

const notCounted = (seconds = 0): string | undefined => (seconds > 0 ? `${duration(seconds)}, not counted` : undefined)

export const percentText = ({ uptime_percent: percent }: UptimeReport): string =>
  percent === null ? 'unknown' : `${percent} %`

const stateText = ({ state, reason }: Period, isService: boolean, style: Style): string => {
  const cause = reason === undefined ? state : (REASONS[reason] ?? reason)
  if (state === 'unknown') return style.dim(`unknown (${cause})`)
  if (state === 'healthy') return style.green(isService ? 'up' : state)
  if (state === 'stopped') return isService && reason !== undefined ? `stopped: ${cause}` : cause
  const text = isService ? `down: ${cause}` : cause
  return state === 'suspect' ? style.yellow(text) : style.red(text)
}

/** Lists the periods, oldest first, and ends with the totals. */
export const uptimeLines = (
  report: UptimeReport,
  { isService, style, nowMs }: { readonly isService: boolean; readonly style: Style; readonly nowMs: number },
): readonly string[] => [
  ...table(
    ['FROM', 'FOR', 'STATUS'],
    report.periods.map((period) => [
      clockTime(period.from, nowMs),
      duration((Date.parse(period.to) - Date.parse(period.from)) / 1_000),
      stateText(period, isService, style),
    ]),
  ),
  '',
  ...facts([
    ['uptime', style.bold(percentText(report))],
    ['up', duration(report.up_seconds)],
    ['down', duration(report.down_seconds)],
    ['stopped', notCounted(report.stopped_seconds)],
    ['unknown', notCounted(report.unknown_seconds)],
  ]),
]
