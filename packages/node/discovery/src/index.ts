/** Active entities in the formats of other tools: DNS, Consul, Traefik, Prometheus, ARD and the MCP registry. */
import { defineModule } from '@rollcall/module/declaration'
import { METRICS } from './metrics.ts'
import { DISCOVERY_SETTINGS, discoveryProblems } from './settings.ts'

export const discovery = defineModule({
  name: 'discovery',
  settings: DISCOVERY_SETTINGS,
  problems: discoveryProblems,
  requestProtocol: '/rollcall/discovery/1',
  metrics: METRICS,
  create: async (host) => (await import('./part.ts')).createPart(host),
})
