import type { ModuleMetrics } from '@rollcall/module'

export const METRICS = {
  card_fetches_total: { kind: 'counter', labels: ['outcome'], help: 'Agent cards fetched, by outcome.' },
  cards_cached: { kind: 'gauge', labels: [], help: 'Agent cards in the cache.' },
} as const satisfies ModuleMetrics
