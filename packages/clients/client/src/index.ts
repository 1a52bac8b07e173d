/**
 * JavaScript SDK of rollcall for Node and browsers. `RollcallClient` registers, searches and watches entities.
 * `HeartbeatSession` keeps them active. Node before 22 has no WebSocket; use the one of `@rollcall/client/node`.
 */
export * from './endpoint-check.ts'
export * from './endpoint-requests.ts'
export * from './fetch.ts'
export { reasonOf } from './http/exchange.ts'
export * from './kept/kept-record.ts'
export * from './kept/watch-token.ts'
export { type McpAnswer, McpCheck } from './mcp-check.ts'
export * from './session/events.ts'
export * from './session/frames.ts'
export * from './session/heartbeat-session.ts'
export * from './sockets.ts'
