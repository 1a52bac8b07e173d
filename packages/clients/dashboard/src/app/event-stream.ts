/** Reads `/v1/events` with `fetch`, because the EventSource of browsers cannot send a token in a header. */

import { createParser } from 'eventsource-parser'
import { PREFIX } from './base.ts'
import { fetchAsUser, RENEWED } from './session.ts'

export interface StreamInit {
  /** Cursor of the last event that the caller has. */
  readonly since: string | undefined
  /** `before` is the cursor of the event before this one. */
  onEvent(type: string, data: string, before: string | undefined): void
  onConnection?(isOpen: boolean): void
  /** Takes the place of `onConnection` when the answer is 503, which a node gives until it has synced. */
  onUnavailable?(): void
}

const RETRY_MS = 3_000
/** The node reports its cluster every 2 s. A connection can end without an error, for example when a laptop changes its network. */
const SILENCE_MS = 15_000

/** Follows the events and the cluster, and continues after the last one when a connection ends. Returns a function that stops it. */
export const followEvents = (init: StreamInit): (() => void) => {
  const { since, onEvent, onConnection, onUnavailable } = init
  let cursor = since
  let connection: AbortController | undefined
  let timer: ReturnType<typeof setTimeout> | undefined
  const close = (): void => {
    clearTimeout(timer)
    connection?.abort()
  }
  const expectMore = (): void => {
    clearTimeout(timer)
    timer = setTimeout(() => {
      onConnection?.(false)
      void connect()
    }, SILENCE_MS)
  }
  const read = async (signal: AbortSignal): Promise<'unavailable' | undefined> => {
    const query = new URLSearchParams({ cluster: 'true', ...(cursor && { since: cursor }) })
    const request = { signal, cache: 'no-store', headers: { accept: 'text/event-stream' } } as const
    const { ok, status, body } = await fetchAsUser(`${PREFIX}/v1/events?${query}`, request)
    if (!ok || body === null) return status === 503 ? 'unavailable' : undefined
    onConnection?.(true)
    // The parser reports the id of an event before the event, and also an id that comes alone.
    let lastId = ''
    const parser = createParser({
      onId: (id) => {
        if (!signal.aborted) cursor = lastId || cursor
        lastId = id
      },
      onEvent: ({ event = 'message', data }) => {
        if (signal.aborted) return
        onEvent(event, data, cursor)
        cursor = lastId || cursor
      },
    })
    const reader = body.pipeThrough(new TextDecoderStream()).getReader()
    for (let part = await reader.read(); !part.done && !signal.aborted; part = await reader.read()) {
      expectMore()
      parser.feed(part.value)
      if (!signal.aborted) cursor = lastId || cursor
    }
    return undefined
  }
  const connect = async (): Promise<void> => {
    close()
    connection = new AbortController()
    const { signal } = connection
    expectMore()
    // A stream that fails is opened again like one that ends.
    const [end] = await Promise.allSettled([read(signal)])
    if (signal.aborted) return
    close()
    if (onUnavailable && end.status === 'fulfilled' && end.value === 'unavailable') onUnavailable()
    else onConnection?.(false)
    timer = setTimeout(connect, RETRY_MS)
  }
  // The node ends a stream when the token that opened it expires.
  addEventListener(RENEWED, connect)
  void connect()
  return () => {
    removeEventListener(RENEWED, connect)
    close()
  }
}
