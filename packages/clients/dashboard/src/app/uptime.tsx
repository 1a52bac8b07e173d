/** The last 30 days of a service or an agent: a block per day, its incidents, and the other times in which it was not up. */
import { useMemo, useState } from 'preact/hooks'
import { type Period, type UptimeReport, useApi } from './api.ts'
import { type Day, daysOf, dayTone } from './days.ts'
import { Problem, Section } from './parts.tsx'
import { percentText, periodText, toneOf } from './service-words.ts'
import { clockTime, dateText, duration, plural } from './words.ts'

const ROWS = 6
const LEGEND = [
  ['alive', 'up'],
  ['silent', 'short outage'],
  ['gone', 'down over 1 %'],
  ['stopped', 'stopped'],
  ['unknown', 'unknown'],
] as const

export const Uptime = ({ id, state, version }: { id: string; state: string; version: unknown }) => {
  const isChecked = state !== 'not_checked'
  const path = isChecked ? `/v1/history/${encodeURIComponent(id)}` : undefined
  const { value, error } = useApi<UptimeReport>(path, `${version} ${state}`)
  const days = useMemo(() => value && <Days report={value} />, [value])
  const percent = isChecked ? (value?.uptime_percent ?? null) : null
  return (
    <Section title="Last 30 days" note={percent === null ? '' : `${percentText(percent)} uptime`}>
      {isChecked ? (
        (days ?? (error === undefined ? null : <Problem error={error} />))
      ) : (
        <p class="quiet">Nothing checks it, so it has no uptime.</p>
      )}
    </Section>
  )
}

const dayText = ({ fromMs, upMs, failedMs, stoppedMs }: Day): string => {
  const sums = Object.entries({ up: upMs, down: failedMs, stopped: stoppedMs }).filter(([, ms]) => ms > 0)
  return `${dateText(fromMs)}: ${sums.map(([word, ms]) => `${word} ${duration(ms)}`).join(', ') || 'unknown'}`
}

const Days = ({ report }: { report: UptimeReport }) => {
  const nowMs = Date.parse(report.periods.at(-1)?.to ?? '') || Date.now()
  const days = daysOf(report.periods, nowMs)
  const notUp = report.periods.filter(({ state, reason }) => state !== 'healthy' && reason !== 'no_record').reverse()
  // A suspect that has not come back yet is what a crash looks like in its first minutes.
  const incidents = notUp.filter(
    (one) => one.state === 'failed' || (one.state === 'suspect' && one === report.periods.at(-1)),
  )
  const others = notUp.filter((one) => !incidents.includes(one))
  const [first] = report.periods
  const start = first?.reason === 'no_record' && report.periods.length > 1 ? clockTime(first.to, nowMs) : undefined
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
      <h3>{incidents.length === 0 ? 'No incidents' : plural(incidents.length, 'incident')}</h3>
      <Periods periods={incidents} nowMs={nowMs} />
      <details>
        <summary>Suspect, stopped and unknown time</summary>
        <Periods periods={others} nowMs={nowMs} />
        <p class="quiet">
          {start === undefined ? '' : `The history starts at ${start}. `}
          Stopped and unknown time counts neither as up nor as down.
        </p>
      </details>
    </>
  )
}

/** `nowMs` is the end of the history. */
const Periods = ({ periods, nowMs }: { periods: readonly Period[]; nowMs: number }) => {
  const [isOpen, setIsOpen] = useState(false)
  const lengthText = ({ from, to }: Period): string =>
    duration(Date.parse(to) - Date.parse(from)) + (Date.parse(to) === nowMs ? ' so far' : '')
  return (
    <>
      <ul class="feed wide periods">
        {periods.slice(0, isOpen ? undefined : ROWS).map((period) => (
          <li key={period.from} class={toneOf(period.state)}>
            <time class="num" dateTime={period.from}>
              {clockTime(period.from, nowMs)}
            </time>
            <span>
              <span class="dot" /> {periodText(period)}
            </span>
            <span class="num">{lengthText(period)}</span>
          </li>
        ))}
      </ul>
      {isOpen || periods.length <= ROWS ? null : (
        <p class="more">
          <button type="button" onClick={() => setIsOpen(true)}>
            Show {periods.length - ROWS} earlier
          </button>
        </p>
      )}
    </>
  )
}
