/** A request that this node itself sends into a tunnel. */
import { PassThrough } from 'node:stream'
import type { RelayedAnswer } from '@rollcall/module'
import { type Attempt, mayHaveRun, ok } from '@rollcall/protocol'
import type { Downstream } from './call.ts'
import type { Dispatch, TunnelCalls } from './tunnel-calls.ts'

export interface OwnRequest extends Omit<Dispatch, 'downstream'> {
  readonly text?: string
  readonly signal: AbortSignal
}

/** Releases the shares at the end. */
export const sendOwn = (
  calls: TunnelCalls,
  { text, signal, ...dispatch }: OwnRequest,
): Promise<Attempt<RelayedAnswer>> =>
  new Promise((resolve) => {
    // The reader of a watcher's answer joins the chunks itself. A stream of bytes would join them too, at each read.
    const body = new PassThrough({ readableObjectMode: text !== undefined })
    const abort = (): void => void body.destroy(new Error('the request was canceled', { cause: signal.reason }))
    if (signal.aborted) abort()
    signal.addEventListener('abort', abort)
    body.on('error', () => undefined)
    body.once('close', () => {
      signal.removeEventListener('abort', abort)
      for (const share of dispatch.shares) share.release()
      resolve(mayHaveRun('timeout', 'the agent did not answer in time'))
    })
    const downstream: Downstream = {
      body: text === undefined ? undefined : Buffer.from(text),
      respond: (statusCode, headers) => {
        resolve(ok(Object.assign(body, { statusCode, headers })))
        return body
      },
      fail: (failure) => {
        resolve(failure)
        body.destroy(new Error(failure.message))
      },
      onClose: (listener) => body.once('close', listener),
    }
    if (body.destroyed) return
    const call = calls.start({ ...dispatch, downstream })
    if (!call.ok) downstream.fail(call)
  })
