/**
 * Passes calls to agents that have no reachable port.
 *
 *     caller ─HTTP─► entry node ─HTTP/2 in the mesh─► node with the tunnel ─HTTP/2 in a WebSocket─► agent
 */
export type { PeerStreams, RelayInit, RelaySettings } from './init.ts'
export { Relay } from './relay.ts'
