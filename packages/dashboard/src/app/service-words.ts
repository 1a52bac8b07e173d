/** Turns the state of services and instances into words. `rollcall service` and `rollcall history` use the same ones. */
import type { Condition, Entity, Overview, Service } from './api.ts'
import { type Phrase, plural } from './words.ts'

/** Class that colors a state. */
export type Tone = 'alive' | 'silent' | 'gone' | 'stopped' | 'waiting'

const TONES: Readonly<Record<string, Tone>> = {
  healthy: 'alive',
  suspect: 'silent',
  failed: 'gone',
  stopped: 'stopped',
}

const REASONS: Readonly<Record<string, string>> = {
  check_failed: 'check failed',
  expired: 'instances expired',
  revoked: 'secret rotated',
  no_record: 'before the history starts',
  node_away: 'this node was down or not ready',
  cut_off: 'cut off from its node',
  not_registered: 'not registered',
}

export const toneOf = ({ state }: Condition): Tone => TONES[state] ?? 'waiting'

const causeOf = ({ state, reason }: Condition): string => (reason === undefined ? state : (REASONS[reason] ?? reason))

export const conditionOf = ({ status, suspect, inactive_reason: reason = 'stopped' }: Entity): Condition => {
  if (status === 'active') return { state: suspect === true ? 'suspect' : 'healthy' }
  if (reason === 'stopped' || reason === 'goodbye') return { state: 'stopped' }
  return { state: 'failed', reason: reason === 'silence' ? 'crashed' : reason }
}

/** "healthy", "check failed", "unknown (cut off from its node)". */
export const conditionText = (condition: Condition): string =>
  condition.state === 'unknown' ? `unknown (${causeOf(condition)})` : causeOf(condition)

/** Describes a period of a service in which it was not up: "down: crashed". */
export const outageText = (condition: Condition): string =>
  condition.state === 'unknown' ? conditionText(condition) : `down: ${causeOf(condition)}`

export const serviceName = ({ developer_handle: handle, name }: Service): string =>
  handle === undefined ? name : `${handle}/${name}`

/** @param owner a handle or the id of a developer */
export const ownerName = (owner: string): string => (owner.startsWith('zns:') ? `…${owner.slice(-6)}` : owner)

/** A service that was signed off, or never ran, is down without an alarm. */
export const serviceTone = ({ status, down }: Service): Tone => {
  if (status !== 'down') return status === 'healthy' ? 'alive' : 'silent'
  return down === undefined || down.state === 'stopped' ? 'stopped' : 'gone'
}

/** Says why a service is not healthy; empty if it is. */
export const causeText = ({ status, down, counts }: Service): string => {
  if (status === 'down') return down === undefined ? 'not started' : causeOf(down)
  const states = (['suspect', 'failed'] as const).filter((state) => counts[state] > 0)
  return states.map((state) => `${counts[state]} ${state}`).join(', ')
}

export const countText = ({ counts: { healthy, total } }: Service): string =>
  total === 0 ? 'no instance' : `${healthy} of ${total} healthy`

export const percentText = (percent: number | null): string => (percent === null ? 'unknown' : `${percent} %`)

export const serviceCount = ({ down, degraded, healthy }: Overview): number => down + degraded + healthy

/** "2 services are down, 1 is degraded, 297 are healthy." */
export const servicesHeadline = (overview: Overview): readonly Phrase[] => {
  const tones = { down: 'gone', degraded: 'silent', healthy: 'alive' } as const
  const statuses = (['down', 'degraded', 'healthy'] as const).filter((status) => overview[status] > 0)
  return statuses.flatMap((status, i) => {
    const count = overview[status]
    return [
      { text: i === 0 ? plural(count, 'service') : count.toLocaleString('en-US'), tone: tones[status] },
      { text: `${count === 1 ? 'is' : 'are'} ${status}${i === statuses.length - 1 ? '.' : ','}` },
    ]
  })
}

/** Flattens the health data of an instance to pairs of a name and a text. */
export const healthPairs = (health: Entity['health']): readonly (readonly [string, string])[] =>
  Object.entries(health ?? {}).map(([name, value]) => [name, typeof value === 'string' ? value : JSON.stringify(value)])
