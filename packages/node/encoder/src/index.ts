/**
 * The sentence encoder of `search.model`. It runs in a process of its own, which also keeps the vectors of the tools. For each
 * query it returns one number for each tool, and the index of the node mixes those with its own scores.
 *
 *     node: part ─► supervisor ─► locate, choice ─► encoder-process ─IPC─► encoder-main ─► model, vector file
 */
import { defineModule } from '@rollcall/module/declaration'
import { METRICS } from './metrics.ts'
import { ENCODER_SETTINGS } from './settings.ts'

export const encoder = defineModule({
  name: 'encoder',
  settings: ENCODER_SETTINGS,
  metrics: METRICS,
  // An edge node passes its searches on to a full node.
  create: async (host) =>
    host.config.search.model === '' || host.fullNodeUrls !== undefined
      ? { routes: [] }
      : (await import('./part.ts')).createPart(host),
})
