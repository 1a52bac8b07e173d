/** Tells a client that the tools of its selection have changed, in the stream that its revision of MCP opens for that. */
import { PassThrough } from 'node:stream'
import { jsonAnswer } from '@rollcall/http'
import type { Call } from '@rollcall/module'
import { MCP_META, type McpMessage, objectAt, type Result } from '@rollcall/protocol'
import { leaving } from '../api/line-answer.ts'
import type { Watches } from '../callability/watches.ts'

/** In looks, of which there is one each second. */
const KEEP_ALIVE = 10

export interface ListChanges {
  /** Of the list as it is now. */
  stamp(): string
  /** Of the list that the client has, if that is known. A change between two streams is then told too. */
  readonly known?: string | undefined
  /** The request `subscriptions/listen`, for a revision without a handshake. */
  readonly subscription?: McpMessage
}

const eventOf = (message: object): string =>
  `event: message\ndata: ${JSON.stringify({ jsonrpc: '2.0', ...message })}\n\n`

export const streamListChanges = (
  { request, reply }: Pick<Call, 'request' | 'reply'>,
  watches: Watches,
  { stamp, known = stamp(), subscription }: ListChanges,
): Result<PassThrough> => {
  const refusal = watches.refusalOf(request.principal)
  if (refusal !== undefined) return refusal
  const stream = new PassThrough()
  const meta = subscription && { _meta: { [`${MCP_META}subscriptionId`]: subscription.value.id } }
  const isWanted =
    subscription === undefined || objectAt(subscription.params, 'notifications').toolsListChanged === true
  const notifications = isWanted ? { toolsListChanged: true } : {}
  if (meta)
    stream.write(eventOf({ method: 'notifications/subscriptions/acknowledged', params: { notifications, ...meta } }))
  let [told, looks] = [known, 0]
  const look = (): void => {
    if (stream.writableNeedDrain) return
    if (looks++ % KEEP_ALIVE === 0) stream.write(': keepalive\n\n')
    const [before, now] = [told, isWanted ? stamp() : told]
    told = now
    if (now !== before)
      stream.write((meta ? '' : `id: ${now}\n`) + eventOf({ method: 'notifications/tools/list_changed', params: meta }))
  }
  void watches.watch(request.principal, leaving(reply), look).then(() => stream.end())
  return jsonAnswer(
    reply.header('x-accel-buffering', 'no').header('cache-control', 'no-store, no-transform'),
    stream,
    'text/event-stream',
  )
}
