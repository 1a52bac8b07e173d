/** Follows the events from a position in the feed on, which a link names by its cursor. */

import { useEffect, useState } from 'preact/hooks'
import { followEvents } from './event-stream.ts'
import { eventIn, type RegistryEvent } from './live.ts'

/** Events to load. A link continues after the last one. */
export const POSITION_EVENTS_MAX = 200

export interface Position {
  /** Oldest first. */
  readonly events: readonly RegistryEvent[]
  /** The node no longer has the event of the link. The list begins with the oldest event that it has. */
  readonly isGone: boolean
}

const START: Position = { events: [], isGone: false }

export const usePosition = (cursor: string | undefined): Position => {
  const [position, setPosition] = useState(START)
  useEffect(() => {
    setPosition(START)
    if (cursor === undefined) return
    const events: RegistryEvent[] = []
    const stop = followEvents({
      since: cursor,
      onEvent: (type, data, before) => {
        if (type === 'gap' && events.length === 0) setPosition({ ...START, isGone: true })
        const event = eventIn(type, data, before)
        if (event === undefined) return
        if (events.push(event) >= POSITION_EVENTS_MAX) stop()
        setPosition(({ isGone }) => ({ events: [...events], isGone }))
      },
    })
    return stop
  }, [cursor])
  return position
}
