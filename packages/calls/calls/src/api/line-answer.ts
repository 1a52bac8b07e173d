/** An answer that begins at once, and then has one line of JSON for each event. */
import { once } from 'node:events'
import { PassThrough } from 'node:stream'
import { jsonAnswer } from '@rollcall/http'
import type { Call } from '@rollcall/module'
import { CALL_BROKE, CALL_LIMITS, failureLine, type Result } from '@rollcall/protocol'
import { slicesOf } from '../requests/result-bytes.ts'

export const LINES = 'application/x-ndjson'

export interface Lines {
  /** Aborts when the client has left. */
  readonly left: AbortSignal
  /** Drops the line while the client does not read. */
  tell(line: string): void
  /** Returns a promise while the client does not read. */
  write(line: string | Buffer): Promise<void> | undefined
}

/** Aborts if the client leaves before its answer is complete. */
export const leaving = ({ raw, request }: Call['reply']): AbortSignal => {
  const ending = new AbortController()
  // The client can leave while its request waits, as for a library to load.
  if (request.raw.socket.destroyed) ending.abort()
  raw.once('close', () => raw.writableFinished || ending.abort())
  return ending.signal
}

/** @param work returns the last line. */
export const lineAnswer = (
  { context: { clock, log }, request, reply }: Pick<Call, 'context' | 'request' | 'reply'>,
  work: (lines: Lines) => Promise<string | Buffer>,
): Result<PassThrough> => {
  const [stream, left] = [new PassThrough(), leaving(reply)]
  const tell = (line: string): void => void (stream.writableNeedDrain || stream.write(line))
  const write: Lines['write'] = (line) =>
    stream.write(line) ? undefined : Promise.allSettled([once(stream, 'drain', { signal: left })]).then(() => undefined)
  let stopKeepAlive = (): void => undefined
  const keepAlive = (): void => {
    tell('\n')
    stopKeepAlive = clock.schedule(CALL_LIMITS.keepAliveMs, keepAlive)
  }
  keepAlive()
  void work({ left, tell, write })
    .catch((error: unknown) => {
      log.error('call failed', { requestId: request.id, error })
      return failureLine(CALL_BROKE)
    })
    .then((last) => {
      stopKeepAlive()
      for (const slice of slicesOf(last)) stream.write(slice)
      stream.end()
    })
  return jsonAnswer(reply.header('x-accel-buffering', 'no'), stream, LINES)
}
