/** The request with which this node reads the card of an exposed agent. */
import type { RelayedAnswer } from '@rollcall/module'
import type { EntityId, NodeId, Result } from '@rollcall/protocol'
import { CARD_READER, HEADER } from '@rollcall/tunnel'
import { sendOwn } from '../tunnels/own-request.ts'
import type { TunnelCalls } from '../tunnels/tunnel-calls.ts'

export interface CardRequest {
  readonly agent: EntityId
  readonly node: NodeId
  readonly path: string
  /** URL that stands for the exposed port. The agent may build the URLs in its card from it. */
  readonly root: string
  readonly signal: AbortSignal
}

export const requestCard = (
  calls: TunnelCalls,
  { agent, node, path, root, signal }: CardRequest,
): Promise<Result<RelayedAnswer>> => {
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
  return sendOwn(calls, { agent, node, headers, shares: [], signal })
}
