/** Linked registries: follows their filters, searches them, and answers their searches. */
import { defineModule } from '@rollcall/module/declaration'
import { METRICS } from './metrics.ts'
import { LINK_SETTINGS, linkProblems } from './settings.ts'

export const links = defineModule({
  name: 'links',
  settings: LINK_SETTINGS,
  problems: linkProblems,
  metrics: METRICS,
  create: async (host) => (await import('./part.ts')).createPart(host),
})
