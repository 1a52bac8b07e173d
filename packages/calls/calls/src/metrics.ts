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
  tool_calls_total: {
    kind: 'counter',
    labels: ['outcome'],
    help: 'Calls of tools that entered at this node: ok, tool_error, canceled, or the code of an error.',
  },
  service_calls_total: {
    kind: 'counter',
    labels: ['service', 'outcome'],
    help: 'Those calls by service: ok, refused or failed. After 1,000 services, further ones count as other. If access.read is token, the name is empty without metrics.service_names.',
  },
  tool_call_seconds_total: { kind: 'counter', labels: ['outcome'], help: 'Time that those calls took.' },
  tool_calls_open: { kind: 'gauge', labels: [], help: 'Calls of tools that entered at this node and still run.' },
} as const satisfies ModuleMetrics
