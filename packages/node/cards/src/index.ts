/** The cards of agents: fetched from their URLs or through the relay, verified, and cached. */
import { defineModule } from '@rollcall/module/declaration'
import { METRICS } from './metrics.ts'
import { CARD_SETTINGS } from './settings.ts'

export const cards = defineModule({
  name: 'cards',
  settings: CARD_SETTINGS,
  metrics: METRICS,
  create: async (host) => (await import('./part.ts')).createPart(host),
})
