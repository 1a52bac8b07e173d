/** Apart from its class, whose declaration would make users install the types of `ws`. */
import { NodeSocket } from './node-socket.ts'
import type { WebSocketClass } from './sockets.ts'

/** WebSocket class of `ws`, for the `WebSocket` option of `HeartbeatSession`. */
export const nodeWebSocket: WebSocketClass = NodeSocket
