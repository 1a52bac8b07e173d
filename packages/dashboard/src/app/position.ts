/** Follows the events from a position in the feed on, which a link names by its cursor. */

import { useEffect, useState } from 'preact/hooks'
import { PREFIX } from './base.ts'
import { listen, type RegistryEvent } from './live.ts'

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
    const source = new EventSource(`${PREFIX}/v1/events?since=${encodeURIComponent(cursor)}`)
    const events: RegistryEvent[] = []
    source.addEventListener('gap', () => {
      if (events.length === 0) setPosition({ ...START, isGone: true })
    })
    listen(source, (event) => {
      events.push({ ...event, after: events.at(-1)?.cursor ?? cursor })
      if (events.length >= POSITION_EVENTS_MAX) source.close()
      setPosition(({ isGone }) => ({ events: [...events], isGone }))
    })
    return () => source.close()
  }, [cursor])
  return position
}
