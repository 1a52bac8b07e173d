/** The request with which this node reads the card of an exposed agent. */
import { PassThrough } from 'node:stream'
import type { RelayedAnswer } from '@rollcall/module'
import { type EntityId, type NodeId, ok, type Result } from '@rollcall/protocol'
import { CARD_READER, HEADER } from '@rollcall/tunnel'
import type { Downstream } from './calls/call.ts'
import type { Calls } from './calls/calls.ts'

export interface CardRequest {
  readonly agent: EntityId
  readonly node: NodeId
  readonly path: string
  /** URL that stands for the exposed port. The agent may build the URLs in its card from it. */
  readonly root: string
  readonly signal: AbortSignal
}

export const requestCard = (
  calls: Calls,
  { agent, node, path, root, signal }: CardRequest,
): Promise<Result<RelayedAnswer>> =>
  new Promise((resolve) => {
    const body = new PassThrough({ signal })
    body.on('error', () => undefined)
    const downstream: Downstream = {
      body: undefined,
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
    const { host, protocol, pathname } = new URL(root)
    const headers = {
      ':path': path,
      accept: 'application/json',
      [HEADER.agent]: agent,
      [HEADER.caller]: CARD_READER,
      'x-forwarded-host': host,
      'x-forwarded-proto': protocol.slice(0, -1),
      'x-forwarded-prefix': pathname === '/' ? undefined : pathname,
    }
    const call = calls.start({ agent, node, downstream, headers, shares: [] })
    if (!call.ok) downstream.fail(call)
  })
