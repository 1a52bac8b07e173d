/** Parts that handle connections and requests before they reach a route or socket. */
import type { Caller } from '../callers/caller.ts'
import { statementReader } from '../callers/forwarded-caller.ts'
import type { HttpContext } from '../context.ts'
import type { TlsSource } from './https-server.ts'
import { overloadWarning } from './overload-warning.ts'
import { RefusalPace } from './refusal-pace.ts'
import { RequestQueue } from './request-queue.ts'
import { ResponseOrder } from './response-order.ts'
import { UnreadBytes } from './unread-bytes.ts'

export interface Transport extends HttpContext {
  readonly queue: RequestQueue
  readonly refusals: RefusalPace
  readonly warnOfOverload: ReturnType<typeof overloadWarning>
  readonly order: ResponseOrder
  readonly unread: UnreadBytes
  readonly tls: TlsSource | undefined
  /** Reads the statement of an edge node. */
  readonly callerIn: (header: string) => Promise<Caller>
}

export const makeTransport = (shared: HttpContext, tls: TlsSource | undefined): Transport => ({
  ...shared,
  queue: new RequestQueue(shared.clock),
  refusals: new RefusalPace(shared.clock),
  warnOfOverload: overloadWarning(shared),
  order: new ResponseOrder(),
  unread: new UnreadBytes(shared),
  tls,
  callerIn: statementReader({
    ...shared,
    cluster: shared.registry.cluster,
    skewMs: shared.settings.heartbeat.maxClockSkewSeconds * 1_000,
  }),
})
