/** The changes of one entity or service, oldest first. Each is one number that holds the time and the condition. */
import { type Condition, HISTORY_MS, type Period } from '@rollcall/core'

export type Track = number[]

/** Stored by position. Append only. */
const CONDITIONS = {
  no_record: { state: 'unknown', reason: 'no_record' },
  healthy: { state: 'healthy' },
  suspect: { state: 'suspect' },
  crashed: { state: 'failed', reason: 'crashed' },
  check_failed: { state: 'failed', reason: 'check_failed' },
  exited: { state: 'failed', reason: 'exited' },
  expired: { state: 'failed', reason: 'expired' },
  stopped: { state: 'stopped' },
  revoked: { state: 'stopped', reason: 'revoked' },
  cut_off: { state: 'unknown', reason: 'cut_off' },
  not_registered: { state: 'unknown', reason: 'not_registered' },
  node_away: { state: 'unknown', reason: 'node_away' },
  unobserved: { state: 'unknown', reason: 'unobserved' },
  not_checked: { state: 'unknown', reason: 'not_checked' },
  starting: { state: 'unknown', reason: 'starting' },
  failing: { state: 'failed', reason: 'calls_failed' },
} as const satisfies Record<string, Condition>

export type Mark = keyof typeof CONDITIONS

const MARKS = Object.keys(CONDITIONS) as Mark[]
const MARKS_MAX = 32
/** Changes kept per entity or service. The time before them becomes unknown. */
export const CHANGES_MAX = 2_000

export const changeOf = (atMs: number, mark: Mark): number => Math.floor(atMs) * MARKS_MAX + MARKS.indexOf(mark)
export const timeOf = (change: number): number => Math.floor(change / MARKS_MAX)
export const markOf = (change: number): Mark => MARKS[change % MARKS_MAX] ?? 'no_record'
export const conditionOf = (mark: Mark): Condition => CONDITIONS[mark]

export const isRunning = (mark: Mark): boolean => mark === 'healthy' || mark === 'not_checked'
export const isFailure = (mark: Mark): boolean => mark === 'suspect' || conditionOf(mark).state === 'failed'
export const isDown = (mark: Mark): boolean => mark !== 'healthy' && conditionOf(mark).state !== 'unknown'

export const lastMarkOf = (track: readonly number[]): Mark => markOf(track.at(-1) ?? 0)

/** Adds a change. One that is dated back, or follows a step of the clock, replaces those after its time. */
export const append = (track: Track, change: number): void => {
  while (track.length > 0 && timeOf(track.at(-1) ?? 0) >= timeOf(change)) track.pop()
  if (lastMarkOf(track) !== markOf(change)) track.push(change)
}

/** Returns the newest changes that describe the last 30 days. */
export const pruned = (track: readonly number[], nowMs: number): Track => {
  const first = track.findLastIndex((change) => timeOf(change) <= nowMs - HISTORY_MS)
  return track.slice(Math.max(0, first, track.length - CHANGES_MAX))
}

/** Returns the periods of a subject. `own` is the track of this node, and overrides it wherever that is not `healthy`. */
export const periodsOf = (
  track: readonly number[],
  own: readonly number[],
  { sinceMs, nowMs }: { readonly sinceMs: number; readonly nowMs: number },
): Period[] => {
  const spans: { readonly mark: Mark; readonly fromMs: number; toMs: number }[] = []
  const endOf = (changes: readonly number[], next: number): number =>
    next < changes.length ? timeOf(changes[next] ?? 0) : Number.POSITIVE_INFINITY
  let [next, nextOwn] = [0, 0]
  for (let fromMs = sinceMs; fromMs < nowMs;) {
    while (endOf(track, next) <= fromMs) next++
    while (endOf(own, nextOwn) <= fromMs) nextOwn++
    const toMs = Math.min(nowMs, endOf(track, next), endOf(own, nextOwn))
    const [seen, ownMark] = [markOf(track[next - 1] ?? 0), markOf(own[nextOwn - 1] ?? 0)]
    const mark = ownMark === 'healthy' || seen === 'no_record' ? seen : ownMark
    const last = spans.at(-1)
    if (last?.mark === mark) last.toMs = toMs
    else spans.push({ mark, fromMs, toMs })
    fromMs = toMs
  }
  return spans.map(({ mark, fromMs, toMs }) => ({ fromMs, toMs, ...CONDITIONS[mark] }))
}

export const encodeNumbers = (numbers: readonly number[]): Uint8Array => {
  const bytes = new Uint8Array(8 * numbers.length)
  let at = 0
  for (const number of numbers) {
    for (let rest = number, i = 7; i >= 0; i--, rest = Math.floor(rest / 256)) bytes[at + i] = rest % 256
    at += 8
  }
  return bytes
}

/** Reads big-endian u64 numbers. Skips those that `encodeNumbers` cannot have written. */
export const decodeNumbers = (bytes: Uint8Array): number[] => {
  const numbers: number[] = []
  for (let at = 0; at + 8 <= bytes.length; at += 8) {
    let number = 0
    for (let i = 0; i < 8; i++) number = 256 * number + (bytes[at + i] ?? 0)
    if (Number.isSafeInteger(number)) numbers.push(number)
  }
  return numbers
}
