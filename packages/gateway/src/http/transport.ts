/** Parts that handle connections and requests before they reach a route or socket. */
import type { SharedContext } from '../context.ts'
import type { GatewayInit, TlsSource } from '../init.ts'
import type { ScopeOf } from '../routing/access.ts'
import { RequestQueue } from './request-queue.ts'
import { ResponseOrder } from './response-order.ts'
import { UnreadBytes } from './unread-bytes.ts'

export interface Transport extends SharedContext {
  readonly queue: RequestQueue
  readonly order: ResponseOrder
  readonly unread: UnreadBytes
  readonly tls: TlsSource | undefined
  readonly scopeOf: ScopeOf | undefined
}

export const makeTransport = (
  shared: SharedContext,
  { tls, scopeOf }: Pick<GatewayInit, 'tls' | 'scopeOf'>,
): Transport => ({
  ...shared,
  queue: new RequestQueue(shared.clock),
  order: new ResponseOrder(),
  unread: new UnreadBytes(shared),
  tls,
  scopeOf,
})
