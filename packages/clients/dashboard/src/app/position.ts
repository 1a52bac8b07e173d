/** Follows the events from a position in the feed on, which a link names by its cursor. */

import { useEffect, useRef, useState } from 'preact/hooks'
import { followEvents } from './event-stream.ts'
import { eventIn, type RegistryEvent, useLive } from './live.ts'

/** Events to load. A link continues after the last one. */
export const POSITION_EVENTS_MAX = 200

export interface Position {
  /** Oldest first. */
  readonly events: readonly RegistryEvent[]
  /** The node no longer has the event of the link. The list begins with the oldest event that it has. */
  readonly isGone: boolean
}

/** Its component needs the cursor as its key. */
export const usePosition = (since: string): Position => {
  const [position, setPosition] = useState<Position>({ events: [], isGone: false })
  const cursor = useRef(since)
  const { version } = useLive()
  const isFull = position.events.length >= POSITION_EVENTS_MAX
  // Each stream only catches up, so that the tab holds no connection. The first report of the cluster follows the past events.
  useEffect(() => {
    if (isFull) return
    const stop = followEvents({
      since: cursor.current,
      onEvent: (type, data, before) => {
        const event = eventIn(type, data, before)
        cursor.current = event?.cursor ?? before ?? since
        if (type === 'cluster') stop()
        if (type === 'gap') setPosition((old) => ({ ...old, isGone: old.isGone || old.events.length === 0 }))
        if (event !== undefined)
          setPosition((old) => ({ ...old, events: [...old.events, event].slice(0, POSITION_EVENTS_MAX) }))
      },
    })
    return stop
  }, [version, isFull])
  return position
}
