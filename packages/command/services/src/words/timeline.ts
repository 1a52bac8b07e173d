/** Summarizes the transitions of one entity: a time without heartbeats is one line with its start, end and reason. */
import type { Received, TransitionSchema } from '@rollcall/answers'
import { span } from '@rollcall/terminal'

/** Fields of a transition from `GET /v1/history` that the timeline uses. Times are ISO 8601 strings. */
export type Transition = Pick<Received<typeof TransitionSchema>, 'at' | 'type' | 'reason' | 'goodbye_reason'>

export interface Outage {
  readonly from: string
  /** Absent while the entity is down. */
  readonly to?: string
  readonly reason: string
  readonly goodbye_reason?: string
}

export interface Change {
  readonly at: string
  readonly type: string
}

/** @param transitions of one entity, oldest first. */
export const timelineOf = (transitions: readonly Transition[]): readonly (Outage | Change)[] => {
  const timeline: (Outage | Change)[] = []
  let down: Outage | undefined
  for (const { at, type, reason, goodbye_reason: goodbye } of transitions) {
    if (type === 'updated') continue
    if (type === 'inactive') {
      down ??= { from: at, reason, ...(goodbye !== undefined && { goodbye_reason: goodbye }) }
      continue
    }
    if (down !== undefined) timeline.push({ ...down, to: at })
    // The end of an outage already says that the entity became active.
    if (down === undefined || type !== 'active') timeline.push({ at, type })
    down = undefined
  }
  return down === undefined ? timeline : [...timeline, down]
}

/** Formats an entry like `down 02:10 to 02:34 (24 min): silence`. */
export const timelineLine = (entry: Outage | Change, nowMs: number): string => {
  if ('type' in entry) return `${entry.type} ${clockTime(entry.at, nowMs)}`
  const { from, to, reason, goodbye_reason: goodbye } = entry
  const seconds = Math.round(((to === undefined ? nowMs : Date.parse(to)) - Date.parse(from)) / 1000)
  const until =
    to === undefined ? `since ${clockTime(from, nowMs)}` : `${clockTime(from, nowMs)} to ${clockTime(to, nowMs)}`
  const when = `${until} (${span(Math.max(0, seconds))})`
  const isPlanned = reason === 'goodbye' && (goodbye ?? 'stopped') === 'stopped'
  return isPlanned ? `stopped ${when}` : `down ${when}: ${REASONS[goodbye ?? reason] ?? goodbye ?? reason}`
}

const REASONS: Readonly<Record<string, string>> = {
  check_failed: 'check failed',
  lease_ended: 'silence after its node was lost',
  from_future: 'its heartbeat was ahead of the clock',
}

/** Formats a local time as `02:10`, with the date if it is not today. */
export const clockTime = (iso: string, nowMs: number): string => {
  const time = new Date(iso)
  const text = time.toLocaleTimeString('en-GB', { hour: '2-digit', minute: '2-digit' })
  if (time.toDateString() === new Date(nowMs).toDateString()) return text
  return `${time.toLocaleDateString('en-US', { month: 'short', day: 'numeric' })} ${text}`
}
