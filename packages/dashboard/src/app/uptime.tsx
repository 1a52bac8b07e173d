/** The last 30 days of a service or an agent: a block per day, and the times in which it was not up. */
import { useMemo, useState } from 'preact/hooks'
import { type Period, type UptimeReport, useApi } from './api.ts'
import { type Day, daysOf, dayTone } from './days.ts'
import { Problem, Section } from './parts.tsx'
import { conditionText, outageText, percentText, toneOf } from './service-words.ts'
import { clockTime, dateText, duration } from './words.ts'

const ROWS = 6
const LEGEND = [
  ['alive', 'up'],
  ['silent', 'short outage'],
  ['gone', 'down over 1 %'],
  ['stopped', 'stopped'],
  ['unknown', 'unknown'],
] as const

export const Uptime = ({ id, isService, version }: { id: string; isService: boolean; version: unknown }) => {
  const { value, error } = useApi<UptimeReport>(`/v1/history/${encodeURIComponent(id)}`, version)
  const days = useMemo(() => value && <Days report={value} isService={isService} />, [value])
  const percent = value?.uptime_percent ?? null
  return (
    <Section title="Last 30 days" note={percent === null ? '' : `${percentText(percent)} uptime`}>
      {days ?? (error === undefined ? null : <Problem error={error} />)}
    </Section>
  )
}

const dayText = ({ fromMs, upMs, failedMs, stoppedMs }: Day): string => {
  const sums = Object.entries({ up: upMs, down: failedMs, stopped: stoppedMs }).filter(([, ms]) => ms > 0)
  return `${dateText(fromMs)}: ${sums.map(([word, ms]) => `${word} ${duration(ms)}`).join(', ') || 'unknown'}`
}

const Days = ({ report, isService }: { report: UptimeReport; isService: boolean }) => {
  const [isOpen, setIsOpen] = useState(false)
  const nowMs = Date.parse(report.periods.at(-1)?.to ?? '') || Date.now()
  const days = daysOf(report.periods, nowMs)
  const notUp = report.periods.filter(({ state, reason }) => state !== 'healthy' && reason !== 'no_record').reverse()
  const [first] = report.periods
  const start = first?.reason === 'no_record' && report.periods.length > 1 ? clockTime(first.to, nowMs) : undefined
  const lengthText = (period: Period): string =>
    duration(Date.parse(period.to) - Date.parse(period.from)) + (period === report.periods.at(-1) ? ' so far' : '')
  return (
    <>
      <div class="ribbon days" role="img" aria-label={`Uptime by day: ${percentText(report.uptime_percent)} in all`}>
        {days.map((day) => (
          <i key={day.fromMs} class={dayTone(day)} title={dayText(day)} />
        ))}
      </div>
      <div class="axis num">
        <span>{dateText(days[0]?.fromMs ?? nowMs)}</span>
        <span>today</span>
      </div>
      <div class="legend">
        {LEGEND.map(([tone, text]) => (
          <span key={tone} class="ribbon">
            <i class={tone} /> {text}
          </span>
        ))}
      </div>
      <ul class="feed wide periods">
        {notUp.slice(0, isOpen ? undefined : ROWS).map((period) => (
          <li key={period.from} class={toneOf(period)}>
            <time class="num" dateTime={period.from}>
              {clockTime(period.from, nowMs)}
            </time>
            <span>
              <span class="dot" /> {isService ? outageText(period) : conditionText(period)}
            </span>
            <span class="num">{lengthText(period)}</span>
          </li>
        ))}
      </ul>
      {isOpen || notUp.length <= ROWS ? null : (
        <p class="more">
          <button type="button" onClick={() => setIsOpen(true)}>
            Show {notUp.length - ROWS} earlier
          </button>
        </p>
      )}
      <p class="quiet">
        {start === undefined ? '' : `The history starts at ${start}. `}
        Time in which this node knew nothing counts neither as up nor as down.
      </p>
    </>
  )
}
