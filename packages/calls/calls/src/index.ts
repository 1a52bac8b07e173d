/**
 * Everything by which a caller reaches a server through a node: `/mcp`, calls of tools, the relay for agents without a
 * reachable port, and the tunnels, limits and logs that they use. A node keeps no session, holds no secret of a server, dials no
 * URL and starts no program.
 *
 *     caller ─HTTP─► entry node ─HTTP/2 in the mesh─► node with the tunnel ─HTTP/2 in a WebSocket─► watcher or agent
 */
import { defineModule } from '@rollcall/module/declaration'
import { METRICS } from './metrics.ts'
import { CALL_SETTINGS, callProblems } from './settings.ts'

export const calls = defineModule({
  name: 'calls',
  settings: CALL_SETTINGS,
  problems: callProblems,
  requestProtocol: '/rollcall/calls/1',
  streamProtocol: '/rollcall/relay/1',
  metrics: METRICS,
  create: async (host) => (await import('./part.ts')).createPart(host),
})
