/** Divides the periods of an entity or a service into local days. */
import type { Period } from './api.ts'

export interface Day {
  readonly fromMs: number
  readonly upMs: number
  /** Suspect or failed. */
  readonly failedMs: number
  readonly stoppedMs: number
}

/** Returns the last `count` days, today last. Unknown time is in none of the sums. */
export const daysOf = (periods: readonly Period[], nowMs: number, count = 30): readonly Day[] => {
  const now = new Date(nowMs)
  const startOf = (day: number): number =>
    new Date(now.getFullYear(), now.getMonth(), now.getDate() - count + 1 + day).getTime()
  const spans = periods.map(({ from, to, state }) => ({ fromMs: Date.parse(from), toMs: Date.parse(to), state }))
  return Array.from({ length: count }, (_, day) => {
    const [fromMs, toMs] = [startOf(day), startOf(day + 1)]
    const sum = (...states: readonly string[]): number =>
      spans
        .filter(({ state }) => states.includes(state))
        .reduce((ms, span) => ms + Math.max(0, Math.min(toMs, span.toMs) - Math.max(fromMs, span.fromMs)), 0)
    return { fromMs, upMs: sum('healthy'), failedMs: sum('suspect', 'failed'), stoppedMs: sum('stopped') }
  })
}

/** A day is `gone` if failures took more than a hundredth of the time in which it should have run. */
export const dayTone = ({ upMs, failedMs, stoppedMs }: Day): 'alive' | 'silent' | 'gone' | 'stopped' | 'unknown' => {
  if (failedMs > 0) return 100 * failedMs > upMs + failedMs ? 'gone' : 'silent'
  if (stoppedMs > 0) return 'stopped'
  return upMs > 0 ? 'alive' : 'unknown'
}
