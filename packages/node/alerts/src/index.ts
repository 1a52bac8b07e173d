/**
 * Alerts without a leader. `watch` compares the registry with a replicated `ledger` and adds an event for each difference.
 * `send` delivers the events that the ledger does not list as delivered. Nodes take turns in both.
 */
import { defineModule } from '@rollcall/module/declaration'
import { METRICS } from './metrics.ts'
import { ALERT_SETTINGS } from './settings.ts'

export const alerts = defineModule({
  name: 'alerts',
  settings: ALERT_SETTINGS,
  // Sends alerts, deliveries and mutes to a node that has receivers (W3).
  requestProtocol: '/rollcall/alerts/1',
  metrics: METRICS,
  create: async (host) => (await import('./part.ts')).createPart(host),
})
