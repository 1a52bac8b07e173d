import type { ModuleMetrics } from '@rollcall/module'

export const METRICS = {
  dns_responses_total: { kind: 'counter', labels: ['code'], help: 'DNS responses, by response code.' },
} as const satisfies ModuleMetrics
