/** Words for the health of entities and services. */
import type { Service } from '@rollcall/client'
import {
  type Health,
  healthOf,
  INACTIVE_REASONS,
  INSTANCE_STATES,
  type InstanceState,
  type JsonObject,
  type ServiceState,
  stateInWords,
} from '@rollcall/protocol'
import type { Style } from '@rollcall/terminal'
import { blockOf } from '@rollcall/utils/service-use'

/** Returns what the node says. An entity of a linked registry has no state, so the same rule is applied to its status. */
export const healthIn = ({
  state,
  cause,
  status,
  suspect,
  inactive_reason: reason,
  last_heartbeat: at,
}: JsonObject): Health => {
  const is = INSTANCE_STATES.find((known) => known === state)
  if (is !== undefined) return { is, ...(typeof cause === 'string' && { cause }) }
  // A linked registry may tell no reason.
  const inactiveReason = INACTIVE_REASONS.find((known) => known === reason) ?? (at ? 'silence' : undefined)
  return healthOf({ isActive: status === 'active', isSuspect: suspect === true, inactiveReason })
}

/** Returns the `status` of the API as people read it. It does not say "healthy", because a suspect instance is `active` too. */
export const statusInWords = (status: string): string => STATUS_WORDS.get(status) ?? status

const STATUS_WORDS: ReadonlyMap<string, string> = new Map([
  ['active', 'running'],
  ['inactive', 'not running'],
])

export const healthInWords = ({ is, cause }: Health): string =>
  cause === undefined ? stateInWords(is) : `${stateInWords(is)} (${cause})`

export const stateOfService = ({ state, status }: Service): ServiceState => state ?? status

/** Follows the state of a service. */
export const callsInWords = (style: Style, service: Service): string =>
  blockOf(service) === undefined ? '' : `, ${style.red('not callable')}`

/** Returns a text such as `2 of 3 healthy`. */
export const countsInWords = ({ counts }: Service): string => {
  const { total, healthy, not_checked: unchecked = 0, unknown = 0, starting = 0 } = counts
  const parts = [
    ...(total > unchecked + unknown || healthy > 0 ? [`${healthy} of ${total} healthy`] : []),
    ...(unchecked > 0 ? [`${unchecked} not checked`] : []),
    ...(unknown > 0 ? [`${unknown} unknown`] : []),
    ...(starting > 0 ? [`${starting} starting`] : []),
  ]
  return parts.join(', ') || 'no instance'
}

/** What is stopped, starting or unknown is calm. */
export const painted = (
  style: Style,
  state: InstanceState | ServiceState,
  text: string = stateInWords(state),
): string => {
  if (state === 'healthy') return style.green(text)
  if (state === 'failed' || state === 'failing' || state === 'down') return style.red(text)
  return state === 'suspect' || state === 'degraded' ? style.yellow(text) : text
}
