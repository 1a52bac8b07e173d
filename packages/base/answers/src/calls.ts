/** The log of calls. */
import { type Static, Type } from '@sinclair/typebox'

const NODE = { node_id: Type.String(), name: Type.String() }

const INSTANCE = { id: Type.String(), name: Type.String({ description: 'Its address and its watcher.' }) }

const MISSING = {
  unanswered: Type.Array(Type.Object(NODE), { description: 'Nodes whose calls are missing from this answer.' }),
  gaps: Type.Array(Type.Object({ ...NODE, gone_at: Type.String({ format: 'date-time' }) }), {
    description: 'Nodes that have left the cluster. Their calls are missing for good.',
  }),
}

export const LoggedCallSchema = Type.Object({
  id: Type.String({ description: 'The same in the logs of the node and of the watcher.' }),
  at: Type.String({ format: 'date-time' }),
  actor: Type.Object({ subject: Type.String(), note: Type.String(), address: Type.String() }),
  service: Type.String(),
  tool: Type.String({ description: 'Or the MCP method. For the relay, relay/ and the HTTP method.' }),
  outcome: Type.String({
    description:
      'ok, tool_error, canceled or the code of an error. unfinished: it or its task runs, or its node crashed. continued: a later call about a task that goes on.',
  }),
  task: Type.Optional(
    Type.String({
      description:
        'Present if the call has begun a task that outlasted it: open, completed, failed, rejected, canceled or lost. Outcome and duration are those of the task.',
    }),
  ),
  from_watcher: Type.Optional(
    Type.Boolean({
      description: 'The node at which the task began is away, so the line has only what its watcher says.',
    }),
  ),
  refusal: Type.Optional(
    Type.String({
      description:
        'Why the outcome is forbidden: disabled, not_allowed, not_approved, other_watcher, not_offered, not_selected, missing_scope, not_read_only, guard, guarded, only_for_nodes or by_instance.',
    }),
  ),
  instance: Type.Optional(Type.Object(INSTANCE, { description: 'Absent if no instance took the call.' })),
  guard: Type.Optional(
    Type.Object({
      verdict: Type.String({ description: 'allowed, refused, or failed if a guard gave none.' }),
      duration_ms: Type.Integer(),
      name: Type.Optional(Type.String({ description: 'Of the guard that has refused or failed, as TEAM/NAME:TOOL.' })),
    }),
  ),
  request_id: Type.Optional(Type.String({ description: 'A caller can choose it, so it need not be unique.' })),
  duration_ms: Type.Optional(Type.Integer()),
  traceparent: Type.Optional(Type.String()),
  node: Type.Object(NODE),
})
export type LoggedCallJson = Static<typeof LoggedCallSchema>

export const CallLogSchema = Type.Object({
  calls: Type.Array(LoggedCallSchema, { description: 'Newest first; with a cursor, oldest first.' }),
  has_more: Type.Boolean({ description: 'Further calls may match too.' }),
  next_cursor: Type.Optional(Type.String({ description: 'Present if the request had a cursor.' })),
  ...MISSING,
})
export type CallLogJson = Static<typeof CallLogSchema>

const COUNTS = {
  calls: Type.Integer(),
  failed: Type.Integer({ description: 'Those that ended with neither ok nor forbidden.' }),
  refused: Type.Integer({ description: 'Those that ended with forbidden.' }),
}

export const CallSummarySchema = Type.Object({
  period_seconds: Type.Integer(),
  times: Type.Array(Type.Object({ at: Type.String({ format: 'date-time' }), ...COUNTS }), {
    description: 'The periods that have calls, oldest first.',
  }),
  services: Type.Array(Type.Object({ service: Type.String(), ...COUNTS }), {
    description: 'The 200 with the most calls.',
  }),
  tools: Type.Array(Type.Object({ service: Type.String(), tool: Type.String(), ...COUNTS })),
  callers: Type.Array(Type.Object({ subject: Type.String(), note: Type.String(), ...COUNTS })),
  instances: Type.Optional(
    Type.Array(
      Type.Object({ service: Type.String(), ...INSTANCE, ...COUNTS, mean_ms: Type.Integer(), max_ms: Type.Integer() }),
      { description: 'The 200 with the most calls that have ended. By service, and there the slowest first.' },
    ),
  ),
  uncalled: Type.Optional(
    Type.Object(
      {
        services: Type.Array(Type.String()),
        since: Type.String({
          format: 'date-time',
          description: 'Later than asked if the log does not reach that far.',
        }),
        complete: Type.Boolean({ description: 'False if calls may be missing, so that these services may be in use.' }),
      },
      { description: 'Callable services without a call. Absent with the filter tool, caller, outcome or request_id.' },
    ),
  ),
  complete: Type.Boolean({ description: 'False if a node had more lines than it reads in 8 s.' }),
  ...MISSING,
})
export type CallSummaryJson = Static<typeof CallSummarySchema>
