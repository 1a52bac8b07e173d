/**
 * HTTP/2 over any byte stream. A node sends calls with a `Sender`, to an agent over its WebSocket or to another node over a
 * stream of the mesh. A `Receiver` is the other end. A node and a watcher use the lighter session in `plain` if both support it.
 */
export * from './headers.ts'
export * from './plain/session.ts'
export type { PlainStream } from './plain/stream.ts'
export * from './pump.ts'
export * from './receiver.ts'
export * from './references.ts'
export * from './sender.ts'
export { ignoreError, READ_AHEAD_BYTES } from './session.ts'
export * from './socket-stream.ts'
