/** `WS /v1/ws/activity`: streams registry events and node activity in Zynd's format (zynd-wire.md §7). */

import { isoTime } from '@rollcall/http'
import type { EventFeeds } from '../feeds/event-feeds.ts'
import { registryId } from '../views/entity-view.ts'
import type { GatewaySocket } from './gateway-socket.ts'
import { type Caller, ServerSocket, type SocketContext } from './server-socket.ts'

export class ActivitySocket extends ServerSocket {
  readonly #feeds: EventFeeds
  readonly #unsubscribe: () => void

  constructor(ws: GatewaySocket, caller: Caller, context: SocketContext, feeds: EventFeeds) {
    super('activity', ws, caller, context)
    this.#feeds = feeds
    feeds.count(caller.address, 1)
    this.send({
      type: 'connected',
      timestamp: isoTime(context.clock.wallMs()),
      data: { registry_id: registryId(context.registry.cluster.nodeId), message: 'connected; events follow' },
    })
    this.#unsubscribe = context.activity.subscribe((frame) => this.sendText(frame))
  }

  // Frames from the client only reset the idle timer.
  protected override onText(): void {}
  protected override onBinary(): void {}

  protected override onOverLimit(): void {
    this.context.metrics.count('dropped_total', { queue: 'socket_in', reason: 'rate_limited' })
  }

  protected override onError(error: unknown): void {
    this.context.log.error('activity socket failed', { requestId: this.requestId, error })
  }

  protected override onEnd(): void {
    this.#feeds.count(this.address, -1)
    this.#unsubscribe()
  }
}
