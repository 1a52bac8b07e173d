/**
 * Lets all tabs share one event stream, because a browser opens only six connections to an address without HTTP/2.
 *
 * A tab that has a stream passes each event on. The oldest stream wins, and the other tabs close theirs. A tab that hears nothing
 * opens its own, so no tab depends on another. Web Locks would need HTTPS.
 */

import { PREFIX } from './base.ts'
import { followEvents, type StreamInit } from './event-stream.ts'

interface Passed {
  /** When the stream was opened. A random fraction separates those of the same millisecond. */
  readonly openedMs: number
  readonly event: Parameters<StreamInit['onEvent']>
}

/** The node reports its cluster every 2 s. */
const SILENCE_MS = 5_000

/** Follows the events and the cluster for as long as the page is open. An event can come twice when another tab takes over. */
export const shareEvents = (init: Omit<StreamInit, 'since'>): void => {
  const tabs = new BroadcastChannel(`rollcall${PREFIX}:events`)
  /** Of the stream that this tab listens to. */
  let followedMs = Number.POSITIVE_INFINITY
  let cursor: string | undefined
  /** Its own stream brings what this tab has missed, so it must not give way yet. The first report of the cluster follows that. */
  let isCatchingUp = false
  /** Closes the stream of this tab, or stops waiting for silence. */
  let stop = (): void => {}
  const take: StreamInit['onEvent'] = (type, data, before) => {
    // The report of the cluster follows each event within 2 s, and has its cursor.
    cursor = before
    if (type === 'cluster') isCatchingUp = false
    init.onEvent(type, data, before)
  }
  const open = (): void => {
    stop()
    const openedMs = Date.now() + Math.random()
    followedMs = openedMs
    isCatchingUp = true
    stop = followEvents({
      ...init,
      since: cursor,
      onConnection: (isOpen) => {
        isCatchingUp &&= isOpen
        init.onConnection?.(isOpen)
      },
      onEvent: (...event) => {
        tabs.postMessage({ openedMs, event } satisfies Passed)
        take(...event)
      },
    })
  }
  tabs.onmessage = ({ data: { openedMs, event } }: MessageEvent<Passed>) => {
    if (isCatchingUp || openedMs > followedMs) return
    stop()
    const timer = setTimeout(open, SILENCE_MS)
    stop = () => clearTimeout(timer)
    if (openedMs < followedMs) init.onConnection?.(true)
    followedMs = openedMs
    take(...event)
  }
  // A browser can freeze a tab in the background, which would keep its connection and pass nothing on.
  document.addEventListener('freeze', () => stop())
  document.addEventListener('resume', open)
  open()
}
