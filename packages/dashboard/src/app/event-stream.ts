/** Reads `/v1/events` with `fetch`, because the EventSource of browsers cannot send a token in a header. */

import { SseParser } from '@rollcall/utils/sse'
import { PREFIX } from './base.ts'
import { fetchAsUser, RENEWED } from './session.ts'

export interface StreamInit {
  /** Cursor of the last event that the caller has. */
  readonly since?: string
  readonly hasCluster?: boolean
  /** `before` is the cursor of the event before this one. */
  onEvent(type: string, data: string, before: string | undefined): void
  onConnection?(isOpen: boolean): void
}

const RETRY_MS = 3_000
/** The node reports its cluster every 2 s. A connection can end without an error, for example when a laptop changes its network. */
const SILENCE_MS = 15_000

/** Follows the events, and continues after the last one when a connection ends. Returns a function that stops it. */
export const followEvents = ({ since, hasCluster = false, onEvent, onConnection }: StreamInit): (() => void) => {
  let cursor = since
  let connection: AbortController | undefined
  let timer: ReturnType<typeof setTimeout> | undefined
  const close = (): void => {
    clearTimeout(timer)
    connection?.abort()
  }
  const expectMore = (): void => {
    if (!hasCluster) return
    clearTimeout(timer)
    timer = setTimeout(() => {
      onConnection?.(false)
      void connect()
    }, SILENCE_MS)
  }
  const read = async (signal: AbortSignal): Promise<void> => {
    const query = new URLSearchParams({ ...(hasCluster && { cluster: 'true' }), ...(cursor && { since: cursor }) })
    const init = { signal, cache: 'no-store', headers: { accept: 'text/event-stream' } } as const
    const { ok, body } = await fetchAsUser(`${PREFIX}/v1/events?${query}`, init)
    if (!ok || body === null) return
    onConnection?.(true)
    const [reader, parser] = [body.pipeThrough(new TextDecoderStream()).getReader(), new SseParser()]
    for (let part = await reader.read(); !part.done && !signal.aborted; part = await reader.read()) {
      expectMore()
      for (const { id, event, data } of parser.push(part.value)) {
        if (signal.aborted) return
        onEvent(event, data, cursor)
        cursor = id || cursor
      }
      cursor = parser.lastId || cursor
    }
  }
  const connect = async (): Promise<void> => {
    close()
    connection = new AbortController()
    const { signal } = connection
    expectMore()
    // A stream that fails is opened again like one that ends.
    await Promise.allSettled([read(signal)])
    if (signal.aborted) return
    close()
    onConnection?.(false)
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
