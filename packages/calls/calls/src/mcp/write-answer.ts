/** Sends the response of `/mcp`, and before it the progress of a call. */
import { PassThrough } from 'node:stream'
import { jsonAnswer } from '@rollcall/http'
import type { Call } from '@rollcall/module'
import { CALL_LIMITS, isStateless, type McpMessage, objectAt, type Result, RPC_CODE } from '@rollcall/protocol'
import type { Caller } from '../requests/request.ts'
import { joined, resultAnswer, SLICE_BYTES, slicesOf } from '../requests/result-bytes.ts'
import type { McpResponse } from './server.ts'

const EVENTS = 'text/event-stream'
const EVENT_START = 'event: message\ndata: '
/** Notifications of progress for one call. The node keeps those that a client does not read. */
const NOTICES_MAX = 10_000

/** Resolves with the whole answer, or with a stream as soon as anything must be sent before the response. */
export const writeAnswer = (
  { context: { clock }, reply }: Pick<Call, 'context' | 'reply'>,
  message: McpMessage,
  respond: (onProgress: Caller['onProgress']) => Promise<McpResponse>,
): Promise<Result<unknown>> =>
  new Promise((resolve, reject) => {
    const { progressToken } = objectAt(message.params, '_meta')
    let [stream, notices]: [PassThrough | undefined, number] = [undefined, 0]
    const write = (piece: string | Buffer): void => {
      if (stream === undefined) {
        stream = new PassThrough()
        resolve(jsonAnswer(reply.header('x-accel-buffering', 'no'), stream, EVENTS))
      }
      for (const slice of slicesOf(piece)) stream.write(slice)
    }
    const onProgress: Caller['onProgress'] = (progress) => {
      const notice = { method: 'notifications/progress', params: { ...progress, progressToken }, jsonrpc: '2.0' }
      if (progressToken !== undefined && notices++ < NOTICES_MAX) write(`${EVENT_START}${JSON.stringify(notice)}\n\n`)
    }
    const keepAlive = (): void => {
      write(': keepalive\n\n')
      cancel = clock.schedule(CALL_LIMITS.keepAliveMs, keepAlive)
    }
    let cancel = clock.schedule(CALL_LIMITS.keepAliveMs, keepAlive)
    const finish = ({ pieces, error }: McpResponse): void => {
      const event = [EVENT_START, ...pieces, '\n\n']
      if (stream === undefined && isStateless(message))
        return resolve(resultAnswer(reply.code(error?.code === RPC_CODE.methodNotFound ? 404 : 200), joined(pieces)))
      if (stream === undefined && pieces.every((piece) => piece.length <= SLICE_BYTES))
        return resolve(jsonAnswer(reply, event.join(''), EVENTS))
      event.forEach(write)
      stream?.end()
    }
    void respond(onProgress)
      .then(finish, (error: Error) => stream?.destroy(error) ?? reject(error))
      .then(() => cancel())
  })
