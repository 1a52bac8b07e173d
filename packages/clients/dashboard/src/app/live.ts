/** Follows the event stream of this node, once for the whole page. */

import type { EventSchema, Received } from '@rollcall/answers'
import { useEffect, useState } from 'preact/hooks'
import { type ApiError, type Cluster, type History, request } from './api.ts'
import { shareEvents } from './shared-stream.ts'

export interface RegistryEvent extends Omit<Received<typeof EventSchema>, 'home_node'> {
  /** Cursor of the event before this one. A link with it leads to this event. */
  readonly after?: string
}

export interface Live {
  readonly isConnected: boolean
  readonly cluster: Cluster | undefined
  /** Why a node that has not synced yet shows nothing, not even its cluster. */
  readonly waitsFor?: string | undefined
  /** Newest first. */
  readonly events: readonly RegistryEvent[]
  /** Grows when entities changed, at most every 2 s: lists then load again. */
  readonly version: number
}

const EVENTS_MAX = 500
const RELOAD_MS = 2_000
/** Heartbeats cause no events. The lists load again after this time, so that they do not show old ones. */
const REFRESH_MS = 30_000
const TYPES = [
  ...['registered', 'updated', 'active', 'inactive', 'deregistered'],
  ...['suspect', 'recovered', 'tools_changed', 'service_created', 'service_updated', 'service_removed'],
  ...['developer_registered', 'developer_updated', 'developer_deregistered'],
  ...['handle_claimed', 'handle_lost', 'handle_released', 'name_registered', 'name_lost', 'name_released'],
]

let live: Live = { isConnected: true, cluster: undefined, events: [], version: 0 }
const listeners = new Set<(live: Live) => void>()
let isReloading = false
let reloadedMs = Date.now()

const update = (change: Partial<Live>): void => {
  live = { ...live, ...change }
  for (const listener of listeners) listener(live)
}

/** Loads all lists again. */
export const reload = (): void => {
  reloadedMs = Date.now()
  update({ version: live.version + 1 })
}

const reloadSoon = (): void => {
  if (isReloading) return
  isReloading = true
  const run = (): void => {
    // A hidden page asks nothing until it is shown again.
    if (document.hidden) document.addEventListener('visibilitychange', run, { once: true })
    else {
      isReloading = false
      reload()
    }
  }
  setTimeout(run, RELOAD_MS)
}

/** Returns the registry event in a message of the stream, unless the dashboard does not know its type. */
export const eventIn = (type: string, data: string, after: string | undefined): RegistryEvent | undefined =>
  TYPES.includes(type) ? { ...JSON.parse(data), after } : undefined

const onCluster = (data: string): void => {
  update({ cluster: JSON.parse(data) })
  if (Date.now() - reloadedMs > REFRESH_MS && !document.hidden) reloadSoon()
}

/** A joining node opens no stream, but answers single requests. A 503 can also come from a proxy whose node is down. */
const askJoiningNode = (): Promise<void> =>
  request('/v1/cluster', {}, String).then(
    (data) => {
      update({ isConnected: true, waitsFor: undefined })
      onCluster(String(data))
    },
    ({ code, message }: ApiError) =>
      update(
        code === 'node_not_ready'
          ? { isConnected: true, cluster: undefined, waitsFor: message }
          : { isConnected: false },
      ),
  )

export const connect = (): void => {
  shareEvents({
    onUnavailable: askJoiningNode,
    onConnection: (isConnected) => {
      update({ isConnected, waitsFor: undefined })
      if (isConnected) reloadSoon()
    },
    onEvent: (type, data, before) => {
      if (type === 'cluster') onCluster(data)
      const event = eventIn(type, data, before)
      if (event !== undefined && !live.events.some(({ cursor }) => cursor === event.cursor))
        update({ events: [event, ...live.events].slice(0, EVENTS_MAX) })
      if (event !== undefined || type === 'gap') reloadSoon()
    },
  })
}

/** Fills the list of events with what happened before the page was opened. Retries until the node answers. */
export const loadEarlier = async (): Promise<void> => {
  try {
    const { transitions } = await request<History>('/v1/history?limit=100')
    const known = new Set(live.events.map(({ at, entity_id }) => `${at} ${entity_id}`))
    const earlier = transitions.filter(({ at, entity_id }) => !known.has(`${at} ${entity_id}`))
    update({ events: [...live.events, ...earlier.map((transition) => ({ ...transition, cursor: '' }))] })
  } catch {
    setTimeout(() => void loadEarlier(), 2 * RELOAD_MS)
  }
}

export const useLive = (): Live => {
  const [seen, setSeen] = useState(live)
  useEffect(() => {
    listeners.add(setSeen)
    setSeen(live)
    return () => void listeners.delete(setSeen)
  }, [])
  return seen
}
