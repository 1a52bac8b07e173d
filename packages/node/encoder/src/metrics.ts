import type { ModuleMetrics } from '@rollcall/module'

export const METRICS = {
  search_model_queries_total: {
    kind: 'counter',
    labels: ['outcome'],
    help: 'Searches for tools on a node with search.model, by whether the model was used, loading, failed or overloaded.',
  },
  search_model_encoded_tools_total: {
    kind: 'counter',
    labels: [],
    help: 'Vectors of tools that were computed, because none was saved.',
  },
} as const satisfies ModuleMetrics
