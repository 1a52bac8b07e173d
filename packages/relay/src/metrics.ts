import type { ModuleMetrics } from '@rollcall/module'

export const METRICS = {
  relay_calls_total: {
    kind: 'counter',
    labels: ['team', 'agent', 'outcome'],
    help: 'Calls that entered the relay at this node, by team of the caller and name of the agent. After 1,000 pairs, further ones count as other. Both are empty if access.read is token.',
  },
  relay_bytes_total: {
    kind: 'counter',
    labels: ['direction'],
    help: 'Bytes in the bodies of those calls, once they have ended.',
  },
  relay_open_calls: { kind: 'gauge', labels: [], help: 'Relayed calls that pass this node now.' },
  relay_tunnels: { kind: 'gauge', labels: [], help: 'Agents whose tunnel ends at this node.' },
} as const satisfies ModuleMetrics
