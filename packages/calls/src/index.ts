/**
 * Finds tools, calls them through their watchers, and logs who called. A node keeps no session, holds no secret of a server,
 * dials no URL and starts no program.
 *
 *     caller ─► any node ─ tunnel ─► watcher ─ MCP ─► server
 */
import { defineModule } from '@rollcall/module'
import { METRICS } from './metrics.ts'

export const calls = defineModule({
  name: 'calls',
  settings: [] as const,
  requestProtocol: '/rollcall/calls/1',
  metrics: METRICS,
  create: async (host) => (await import('./part.ts')).createPart(host),
})
