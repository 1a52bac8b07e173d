/**
 * Endless iteration over the event feed. After a connection loss it reconnects with the cursor of the last event: first
 * to the same node, which still has the missed events, then to the next ones.
 *
 * A cursor is valid only for one run of one node. Other nodes answer with a `gap`. The loop itself emits a `gap` if it
 * had no cursor yet.
 */

import { parseJsonObject } from '@rollcall/protocol'
import { createParser, type EventSourceMessage } from 'eventsource-parser'
import type { TransitionEvent } from './answers.ts'
import { backoffMs } from './backoff.ts'
import { type Clock, pause, type Random } from './clock.ts'
import { errorOfAnswer, RollcallError } from './errors.ts'
import { chunksOf, type Fetch, reasonOf } from './http/exchange.ts'
import { Watchdog } from './http/watchdog.ts'
import { Roster } from './roster.ts'

export interface WatchOptions {
  /** Cursor of the last known event. Default: the feed starts now. */
  readonly since?: string
  /** Returns only events of this entity, and gaps. */
  readonly entity?: string
  /** Ends the loop without an error. */
  readonly signal?: AbortSignal
  /** Called after each connection loss with the delay until the next attempt. */
  readonly onLoss?: (loss: {
    readonly registry: string
    readonly error: RollcallError
    readonly retryInMs: number
  }) => void
}

interface Io {
  readonly fetch: Fetch
  readonly clock: Clock
  readonly random: Random
  /** Called with the registry that sent an event or accepted the connection, before the event is returned. */
  readonly onEvent?: (registry: string) => void
}

/** Feeds without any data for this long, including comments, are considered dead. */
const SILENCE_MS = 90_000
const CONNECT_TIMEOUT_MS = 10_000
const EVENT_CHARS_MAX = 1024 * 1024

/**
 * Iterates over the events. @throws RollcallError if a node rejects the request. Retries all other failures without
 * limit.
 */
export async function* watchEvents(
  io: Io,
  registries: readonly string[],
  options: WatchOptions,
): AsyncGenerator<TransitionEvent> {
  const roster = new Roster(registries)
  let cursor = options.since
  let mayHaveMissed = false
  for (let failures = 0; options.signal?.aborted !== true;) {
    let error: RollcallError
    // The node also sends its cursor without an event.
    let lastId: string | undefined
    const onId = (id: string): void => {
      lastId = id
    }
    try {
      for await (const event of readFeed(io, roster.current, { since: cursor, onId, signal: options.signal })) {
        failures = 0
        io.onEvent?.(roster.current)
        if (event === 'open') {
          if (mayHaveMissed) yield { type: 'gap', cursor: '' }
          mayHaveMissed = false
          continue
        }
        cursor = event.cursor
        if (options.entity === undefined || event.entity_id === options.entity || event.type === 'gap') yield event
      }
      error = new RollcallError('unreachable', `${roster.current} closed the event feed`, { registry: roster.current })
    } catch (thrown) {
      if (options.signal?.aborted) return
      if (!(thrown instanceof RollcallError) || !thrown.retryable) throw thrown
      error = thrown
    }
    cursor = lastId || cursor
    mayHaveMissed ||= cursor === undefined
    const registry = roster.current
    if (failures > 0) roster.advance()
    const retryInMs = backoffMs(failures++, io.random.next())
    options.onLoss?.({ registry, error, retryInMs })
    await pause(io.clock, retryInMs, options.signal)
  }
}

/** Yields `open` once the node accepts the connection, then its events. */
async function* readFeed(
  io: Io,
  registry: string,
  feed: {
    readonly since: string | undefined
    readonly onId: (id: string) => void
    readonly signal: AbortSignal | undefined
  },
): AsyncGenerator<TransitionEvent | 'open'> {
  const { since, onId, signal } = feed
  const watchdog = new Watchdog(io.clock, CONNECT_TIMEOUT_MS, signal)
  const path = since === undefined ? '/v1/events' : `/v1/events?since=${encodeURIComponent(since)}`
  try {
    const response = await io.fetch(registry + path, {
      headers: { accept: 'text/event-stream' },
      redirect: 'error',
      signal: watchdog.signal,
    })
    if (!response.ok || response.body === null) throw await errorOfResponse(response, registry)
    yield 'open'
    const decoder = new TextDecoder()
    const events: EventSourceMessage[] = []
    const parser = createParser({ onId, onEvent: (event) => events.push(event), maxBufferSize: EVENT_CHARS_MAX })
    watchdog.restart(SILENCE_MS)
    for await (const chunk of chunksOf(response.body)) {
      watchdog.restart(SILENCE_MS)
      parser.feed(decoder.decode(chunk, { stream: true }))
      for (const event of events.splice(0)) {
        const transition = transitionOf(event)
        if (transition !== undefined) yield transition
      }
    }
  } catch (error) {
    if (error instanceof RollcallError) throw error
    const reason = watchdog.signal.aborted ? 'timeout without data' : reasonOf(error)
    throw new RollcallError('unreachable', `${registry}: ${reason}`, { registry, cause: error })
  } finally {
    watchdog.stop()
  }
}

const errorOfResponse = async (response: Response, registry: string): Promise<RollcallError> =>
  errorOfAnswer({
    status: response.status,
    body: await response.text(),
    registry,
    retryAfter: response.headers.get('retry-after'),
  })

/**
 * Converts a server-sent event. Returns undefined for others, and for the last event of a slow reader. In that case the
 * feed resumes after the last received event, or the node reports a gap.
 */
const transitionOf = (event: EventSourceMessage): TransitionEvent | undefined => {
  const data = parseJsonObject(event.data)
  if (data === undefined || data.reason === 'slow_reader') return undefined
  const cursor = event.id || data.cursor
  const type = typeof data.type === 'string' ? data.type : (event.event ?? 'message')
  return typeof cursor === 'string' ? { ...data, cursor, type } : undefined
}
