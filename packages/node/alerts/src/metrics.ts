import type { ModuleMetrics } from '@rollcall/module'

export const METRICS = {
  alert_attempts_total: {
    kind: 'counter',
    labels: ['receiver', 'outcome'],
    help: 'Messages that this node sent to receivers of alerts: delivered, retrying, or failed for good.',
  },
  alerts_waiting: {
    kind: 'gauge',
    labels: ['receiver'],
    help: 'Events that a receiver has not accepted yet, muted ones included.',
  },
} as const satisfies ModuleMetrics
