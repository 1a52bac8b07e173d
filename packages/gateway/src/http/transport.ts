/** Parts that handle connections and requests before they reach a route or socket. */
import type { Cluster } from '@rollcall/core'
import type { Caller } from '../access/caller.ts'
import { statementReader } from '../access/forwarded-caller.ts'
import type { GatewayContext } from '../context.ts'
import type { GatewayInit, TlsSource } from '../init.ts'
import { RequestQueue } from './request-queue.ts'
import { ResponseOrder } from './response-order.ts'
import { UnreadBytes } from './unread-bytes.ts'

export interface Transport extends GatewayContext {
  readonly queue: RequestQueue
  readonly order: ResponseOrder
  readonly unread: UnreadBytes
  readonly tls: TlsSource | undefined
  /** Reads the statement of an edge node. */
  readonly callerIn: (header: string) => Promise<Caller>
}

export const makeTransport = (
  shared: GatewayContext,
  { tls, cluster }: Pick<GatewayInit, 'tls'> & { readonly cluster: Pick<Cluster, 'isMember'> },
): Transport => ({
  ...shared,
  queue: new RequestQueue(shared.clock),
  order: new ResponseOrder(),
  unread: new UnreadBytes(shared),
  tls,
  callerIn: statementReader({
    ...shared,
    cluster,
    skewMs: shared.settings.maxClockSkewSeconds * 1_000,
  }),
})
