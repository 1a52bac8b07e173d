import type { ModuleMetrics } from '@rollcall/module'

export const METRICS = {
  tool_calls_total: {
    kind: 'counter',
    labels: ['outcome'],
    help: 'Calls of tools that entered at this node: ok, tool_error, canceled, or the code of an error.',
  },
  tool_call_seconds_total: { kind: 'counter', labels: ['outcome'], help: 'Time that those calls took.' },
  tool_calls_open: { kind: 'gauge', labels: [], help: 'Calls of tools that entered at this node and still run.' },
} as const satisfies ModuleMetrics
