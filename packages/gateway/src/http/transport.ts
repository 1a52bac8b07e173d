/** Parts that handle connections and requests before they reach a route or socket. */
import type { SharedContext } from '../context.ts'
import type { GatewayInit, TlsSource } from '../init.ts'
import { RequestQueue } from './request-queue.ts'
import { ResponseOrder } from './response-order.ts'
import { UnreadBytes } from './unread-bytes.ts'

export interface Transport extends SharedContext {
  readonly queue: RequestQueue
  readonly order: ResponseOrder
  readonly unread: UnreadBytes
  readonly tls: TlsSource | undefined
}

export const makeTransport = (shared: SharedContext, { tls }: Pick<GatewayInit, 'tls'>): Transport => ({
  ...shared,
  queue: new RequestQueue(shared.clock),
  order: new ResponseOrder(),
  unread: new UnreadBytes(shared),
  tls,
})
