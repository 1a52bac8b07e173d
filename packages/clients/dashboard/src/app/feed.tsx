/** Everything that happens, as it happens, or from a position on. */

import { useState } from 'preact/hooks'
import { folded } from './hits.ts'
import { type RegistryEvent, useLive } from './live.ts'
import { EventItem, subjectOf, useNow } from './parts.tsx'
import { POSITION_EVENTS_MAX, usePosition } from './position.ts'
import { Link, navigate, useUrl } from './router.tsx'
import { clockTime, eventText } from './words.ts'

/** The URL of this view. `since` is the cursor before the first event. */
const feedPath = (filter: string, since?: string): string => {
  const query = new URLSearchParams({ ...(since === undefined ? {} : { since }), ...(filter === '' ? {} : { filter }) })
  return query.size === 0 ? '/feed' : `/feed?${query}`
}

export const Feed = () => {
  const url = useUrl()
  const since = url.searchParams.get('since') ?? undefined
  const filter = url.searchParams.get('filter') ?? ''
  return since === undefined ? <Newest filter={filter} /> : <FromPosition key={since} since={since} filter={filter} />
}

const Newest = ({ filter }: { filter: string }) => {
  const live = useLive()
  const [paused, setPaused] = useState<typeof live.events>()
  return (
    <main class="single">
      <h1>{paused === undefined ? 'What happens now.' : 'Paused.'}</h1>
      <div>
        <div class="controls">
          <Filter value={filter} />
          <button type="button" onClick={() => setPaused(paused === undefined ? live.events : undefined)}>
            {paused === undefined ? 'Pause' : 'Continue'}
          </button>
        </div>
        <Events events={paused ?? live.events} filter={filter} empty="Nothing has happened yet." />
      </div>
    </main>
  )
}

const FromPosition = ({ since, filter }: { since: string; filter: string }) => {
  const nowMs = useNow()
  const { events, isGone } = usePosition(since)
  const [first] = events
  const last = events.length < POSITION_EVENTS_MAX ? undefined : events.at(-1)
  return (
    <main class="single">
      <h1>{first === undefined ? 'What happened next.' : `What happened from ${clockTime(first.at, nowMs)} on.`}</h1>
      <div>
        {isGone ? (
          <p class="problem" role="status">
            This node does not have the event of this link. It may have restarted since, or the link is of another node.
            These are the oldest events that it has.
          </p>
        ) : null}
        <div class="controls">
          <Filter value={filter} since={since} />
          <Link class="button" href={feedPath(filter)}>
            Back to now
          </Link>
        </div>
        <Events events={events} filter={filter} empty="Nothing has happened since." />
        {last === undefined ? null : (
          <p class="more">
            <Link href={feedPath(filter, last.cursor)}>What happened next</Link>
          </p>
        )}
      </div>
    </main>
  )
}

const Filter = ({ value, since }: { value: string; since?: string }) => (
  <input
    type="search"
    aria-label="Filter events"
    placeholder="Filter by name, id or event"
    value={value}
    onInput={({ currentTarget }) => navigate(feedPath(currentTarget.value, since), { replace: true })}
  />
)

const Events = ({ events, filter, empty }: { events: readonly RegistryEvent[]; filter: string; empty: string }) => {
  const nowMs = useNow()
  const shown = events.filter((event) => {
    const { type, name, entity_id, handle, developer_id } = event
    const text = [subjectOf(event), eventText(event), type, name, entity_id, handle, developer_id].join(' ')
    return folded(text).includes(folded(filter.trim()))
  })
  if (shown.length === 0) return <p class="quiet">{filter === '' ? empty : 'No event matches.'}</p>
  return (
    <ul class="feed wide" aria-live="off">
      {shown.map((event) => (
        <EventItem
          key={`${event.cursor} ${event.at} ${event.entity_id} ${event.type}`}
          event={event}
          nowMs={nowMs}
          {...(event.after === undefined ? {} : { href: feedPath(filter, event.after) })}
        />
      ))}
    </ul>
  )
}
