/** Follows the event stream of this node, once for the whole page. */

import { useEffect, useState } from 'preact/hooks'
import { type Cluster, type ClusterNode, type History, request } from './api.ts'
import { PREFIX } from './base.ts'

export interface RegistryEvent {
  readonly cursor: string
  /** Cursor of the event before this one. A link with it leads to this event. */
  readonly after?: string
  readonly type: string
  readonly at: string
  readonly entity_id?: string
  readonly developer_id?: string
  readonly handle?: string
  readonly name?: string
  readonly reason?: string
  readonly goodbye_reason?: string
  readonly service_id?: string
}

export interface Live {
  readonly isConnected: boolean
  readonly cluster: Cluster | undefined
  /** Newest first. */
  readonly events: readonly RegistryEvent[]
  /** Grows when entities changed, at most every 2 s: lists then load again. */
  readonly version: number
}

const EVENTS_MAX = 500
const RELOAD_MS = 2_000
/** Heartbeats cause no events. The lists load again after this time, so that they do not show old ones. */
const REFRESH_MS = 30_000
/** The node reports its cluster every 2 s. A connection can end without an error, for example when a laptop changes its network. */
const SILENCE_MS = 15_000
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
/** Cursor of the newest event. */
let newest: string | undefined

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

/** Calls `onEvent` for each registry event of a stream. */
export const listen = (source: EventSource, onEvent: (event: RegistryEvent) => void): void => {
  for (const type of TYPES) source.addEventListener(type, ({ data }) => onEvent(JSON.parse(data)))
}

export const connect = (): void => {
  const since = newest === undefined ? '' : `&since=${encodeURIComponent(newest)}`
  const source = new EventSource(`${PREFIX}/v1/events?cluster=true${since}`)
  let silence: ReturnType<typeof setTimeout> | undefined
  const expectMore = (): void => {
    clearTimeout(silence)
    silence = setTimeout(() => {
      source.close()
      update({ isConnected: false })
      connect()
    }, SILENCE_MS)
  }
  expectMore()
  source.addEventListener('open', () => {
    update({ isConnected: true })
    reloadSoon()
  })
  source.addEventListener('error', () => {
    update({ isConnected: false })
    // The browser reconnects by itself, except after an error status.
    if (source.readyState !== EventSource.CLOSED) return
    clearTimeout(silence)
    setTimeout(connect, 2 * RELOAD_MS)
  })
  source.addEventListener('cluster', ({ data, lastEventId }) => {
    expectMore()
    newest = lastEventId
    const status = JSON.parse(data)
    // During an upgrade, the stream may come from a node of version 0.1, which lacks these members.
    const missing = status.nodes.flatMap(({ node_id, state }: ClusterNode) => (state === 'alive' ? [] : [node_id]))
    const healthy = status.converged && missing.length === 0
    const cluster: Cluster = { lag_seconds: 0, warnings: [], missing, healthy, ...status }
    update({ cluster })
    if (Date.now() - reloadedMs > REFRESH_MS && !document.hidden) reloadSoon()
  })
  source.addEventListener('gap', reloadSoon)
  listen(source, (event) => {
    const linked = newest === undefined ? event : { ...event, after: newest }
    newest = event.cursor
    update({ events: [linked, ...live.events].slice(0, EVENTS_MAX) })
    reloadSoon()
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
