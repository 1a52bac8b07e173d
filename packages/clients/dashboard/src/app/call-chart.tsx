/** Calls over time, a bar for each period. */
import type { JSX } from 'preact'
import type { CallSummary } from './api.ts'
import { clockTime, duration, plural } from './words.ts'

/** Share of its period that a bar fills. */
const WIDTH = 0.8
/** Of the height, so that one call stays visible beside thousands. */
const SHARE_MIN = 0.02

interface Props {
  readonly summary: CallSummary
  readonly seconds: number
  readonly nowMs: number
}

export const CallChart = ({ summary: { times, period_seconds: period }, seconds, nowMs }: Props): JSX.Element => {
  const periodMs = 1_000 * period
  // The clock of the browser can differ from those of the nodes, so the axis covers both.
  const places = [nowMs - 1_000 * seconds, nowMs, ...times.map(({ at }) => Date.parse(at))]
  const first = Math.floor(Math.min(...places) / periodMs)
  const count = Math.floor(Math.max(...places) / periodMs) - first + 1
  const peak = Math.max(1, ...times.map(({ calls }) => calls))
  const heightOf = (calls: number): number => (calls === 0 ? 0 : Math.max(SHARE_MIN, calls / peak))
  const scale = `up to ${plural(peak, 'call')} in ${duration(periodMs)}`
  const timeAt = (share: number): string =>
    clockTime(new Date((first + Math.floor(share * count)) * periodMs).toISOString(), nowMs)
  return (
    <>
      <div class="legend">
        <span class="ribbon">
          <i /> ok
        </span>
        <span class="ribbon">
          <i class="silent" /> failed
        </span>
        <span class="ribbon">
          <i class="stopped" /> refused
        </span>
        <span class="scale num">{scale}</span>
      </div>
      <svg
        class="chart"
        viewBox={`0 0 ${count} 1`}
        preserveAspectRatio="none"
        role="img"
        aria-label={`Calls over time, ${scale}`}
      >
        {times.map(({ at, calls, failed, refused }) => {
          const x = Date.parse(at) / periodMs - first + (1 - WIDTH) / 2
          return (
            <g key={at}>
              <title>{`${clockTime(at, nowMs)}: ${plural(calls, 'call')}, ${failed.toLocaleString('en-US')} failed, ${refused.toLocaleString('en-US')} refused`}</title>
              <rect x={x} width={WIDTH} y={1 - heightOf(calls)} height={heightOf(calls)} />
              <rect
                class="refused"
                x={x}
                width={WIDTH}
                y={1 - heightOf(failed + refused)}
                height={heightOf(failed + refused)}
              />
              <rect class="failed" x={x} width={WIDTH} y={1 - heightOf(failed)} height={heightOf(failed)} />
            </g>
          )
        })}
      </svg>
      <div class="axis num">
        <span>{timeAt(0)}</span>
        <span>{timeAt(0.5)}</span>
        <span>now</span>
      </div>
    </>
  )
}
