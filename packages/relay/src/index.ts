/**
 * Passes calls to agents that have no reachable port.
 *
 *     caller ─HTTP─► entry node ─HTTP/2 in the mesh─► node with the tunnel ─HTTP/2 in a WebSocket─► agent
 */
import { defineModule } from '@rollcall/module'
import { METRICS } from './metrics.ts'
import { RELAY_SETTINGS, relayProblems } from './settings.ts'

export const relay = defineModule({
  name: 'relay',
  settings: RELAY_SETTINGS,
  problems: relayProblems,
  streamProtocol: '/rollcall/relay/1',
  metrics: METRICS,
  create: async (host) => (await import('./part.ts')).createPart(host),
})
