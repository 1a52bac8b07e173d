/** Puts the states that the node reports into words and colors. The dashboard derives no health itself. */
import type { Entity, Period, Service, ServiceList, Watcher } from './api.ts'
import { type Phrase, plural, type Tone } from './words.ts'

const TONES: Readonly<Record<string, Tone>> = {
  healthy: 'alive',
  degraded: 'silent',
  suspect: 'silent',
  down: 'gone',
  failed: 'gone',
  failing: 'gone',
  stopped: 'stopped',
  starting: 'stopped',
}

/** Reasons of the periods of a history. */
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

/** The states of services, worst first. */
export const STATES = ['down', 'degraded', 'unknown', 'healthy', 'not_checked', 'stopped'] as const

export const toneOf = (state: string): Tone => TONES[state] ?? 'waiting'

export const stateText = (state: string): string => state.replace('_', ' ')

/** "is healthy", "has failed". */
export const stateVerb = (state: string): string => `${state === 'failed' ? 'has' : 'is'} ${stateText(state)}`

/** "check failed", "unknown: cut off from its node". */
export const periodText = ({ state, reason }: Period): string => {
  if (reason === undefined) return state
  return (state === 'failed' ? '' : `${state}: `) + (REASONS[reason] ?? reason)
}

/** @param owner a handle or the id of a developer */
export const ownerName = (owner: string): string => (owner.startsWith('zns:') ? `…${owner.slice(-6)}` : owner)

/** "3 of 4 healthy, 1 starting". "0 of 2 healthy" would be an alarm where nothing is known. */
export const countText = ({ state, counts }: Pick<Service, 'state' | 'counts'>): string => {
  const { total, starting } = counts
  const counted = state === 'unknown' || state === 'not_checked' ? state : 'healthy'
  const parts = [
    ...(total > 0 ? [`${counts[counted]} of ${total} ${stateText(counted)}`] : []),
    ...(starting > 0 ? [`${starting} starting`] : []),
  ]
  return parts.join(', ') || 'none running'
}

/** "3 of 4, 1 starting", for a row, in which the state stands beside it. */
export const instancesText = ({
  state,
  counts: { healthy, total, starting },
}: Pick<Service, 'state' | 'counts'>): string => {
  const isCounted = state === 'unknown' || state === 'not_checked' || healthy === total
  const running = isCounted ? `${total}` : `${healthy} of ${total}`
  return [...(total > 0 ? [running] : []), ...(starting > 0 ? [`${starting} starting`] : [])].join(', ') || 'none'
}

export const percentText = (percent: number | null): string => (percent === null ? 'unknown' : `${percent} %`)

/** "2 services are down, 1 is degraded, 297 are healthy." Names the calm states only if there is nothing else. */
export const servicesHeadline = (states: ServiceList['states']): readonly Phrase[] => {
  const countOf = (state: (typeof STATES)[number]): number =>
    (states?.[state] ?? 0) + (state === 'stopped' ? (states?.idle ?? 0) : 0)
  const present = STATES.filter((state) => countOf(state) > 0)
  const notable = present.filter((state) => state !== 'stopped' && state !== 'not_checked')
  const named = notable.length > 0 ? notable : present
  if (named.length === 0) return [{ text: 'No services yet.' }]
  return named.flatMap((state, i) => {
    const count = countOf(state)
    return [
      { text: i === 0 ? plural(count, 'service') : count.toLocaleString('en-US'), tone: toneOf(state) },
      { text: `${count === 1 ? 'is' : 'are'} ${stateText(state)}${i === named.length - 1 ? '.' : ','}` },
    ]
  })
}

/** "The watcher docker-2 is gone." The sum over several watchers would count a service twice, so only one has a number. */
export const watchersHeadline = (watchers: readonly Watcher[]): readonly Phrase[] => {
  const gone = watchers.filter(({ present, revoked }) => !present && revoked !== true)
  const [first] = gone
  if (first === undefined) return []
  if (gone.length > 1) return [{ text: `${plural(gone.length, 'watcher')} are gone.`, tone: 'silent' }]
  const rest = first.unobserved === 0 ? '.' : `, and leaves ${plural(first.unobserved, 'service')} unobserved.`
  return [{ text: 'The watcher' }, { text: first.name, tone: 'silent' }, { text: `is gone${rest}` }]
}

/** Flattens the health data of an instance to pairs of a name and a text. */
export const healthPairs = (health: Entity['health']): readonly (readonly [string, string])[] =>
  Object.entries(health ?? {}).map(([name, value]) => [name, typeof value === 'string' ? value : JSON.stringify(value)])

/** Leaves out the labels that a watcher sets for its own use. */
export const ownersLabels = ({ labels }: Pick<Entity, 'labels'>): [string, string][] =>
  Object.entries(labels ?? {}).filter(([key]) => !key.startsWith('rollcall.'))
