import type { ModuleMetrics } from '@rollcall/module'

export const METRICS = {
  link_up: { kind: 'gauge', labels: ['link'], help: '1 if the last request for the filter of a link succeeded.' },
  link_searches_total: {
    kind: 'counter',
    labels: ['link', 'outcome'],
    help: 'Searches and look-ups by link and outcome: answered, skipped, late or failed. An incomplete answer counts as failed.',
  },
} as const satisfies ModuleMetrics
