/** Events, transitions and uptime. */
import { GOODBYE_REASONS } from '@rollcall/protocol'
import { type Static, Type } from '@sinclair/typebox'
import { Time } from './parts.ts'

export const EventSchema = Type.Object(
  {
    cursor: Type.String(),
    type: Type.String(),
    at: Time,
    entity_id: Type.Optional(Type.String()),
    name: Type.Optional(Type.String()),
    category: Type.Optional(Type.String()),
    developer_id: Type.Optional(Type.String()),
    service_id: Type.Optional(Type.String({ description: 'The service, or the service of the instance.' })),
    handle: Type.Optional(Type.String()),
    fqan: Type.Optional(Type.String()),
    holder: Type.Optional(Type.String({ description: 'Current holder of the lost handle or name.' })),
    from: Type.Optional(Type.String()),
    to: Type.Optional(Type.String()),
    reason: Type.Optional(Type.String()),
    goodbye_reason: Type.Optional(Type.String({ enum: GOODBYE_REASONS })),
    tools_hash: Type.Optional(Type.String({ description: 'After tools_changed.' })),
    previous_tools_hash: Type.Optional(Type.String()),
    home_node: Type.Optional(Type.String()),
  },
  { $id: 'Event', title: 'Event' },
)
export type EventJson = Static<typeof EventSchema>

export const TransitionSchema = Type.Object({
  at: Type.String({ format: 'date-time' }),
  type: Type.String({ description: 'registered, updated, active, inactive or deregistered.' }),
  entity_id: Type.String(),
  name: Type.String({
    description: 'Current name, or the last one if the entity is gone. Empty if it was gone when the node started.',
  }),
  status: Type.Union([Type.String(), Type.Null()], { description: 'Current status; null if deregistered.' }),
  from: Type.String(),
  to: Type.String(),
  reason: Type.String({ description: 'beat, silence, goodbye, lease_ended, from_future, owner, removed or unused.' }),
  goodbye_reason: Type.Optional(Type.String({ description: 'stopped, check_failed or exited.' })),
  service_id: Type.Optional(Type.String({ description: 'Of an instance that still exists.' })),
  home_node: Type.Union([Type.String(), Type.Null()]),
  last_heartbeat: Type.String({ format: 'date-time', description: 'Latest heartbeat or operation at that time.' }),
})

export const HistorySchema = Type.Object({
  complete_since: Type.String({ format: 'date-time' }),
  transitions: Type.Array(TransitionSchema),
})

export const UptimePercent = Type.Union([Type.Number(), Type.Null()], {
  description: 'Healthy time as a share of up and down time, by default of 30 days. Null if there is neither.',
})

export const UptimeSchema = Type.Object({
  id: Type.String(),
  uptime_percent: UptimePercent,
  up_seconds: Type.Number(),
  down_seconds: Type.Number({ description: 'Suspect or failed.' }),
  stopped_seconds: Type.Number({ description: 'Stopped as planned. Like unknown time, it is not in uptime_percent.' }),
  unknown_seconds: Type.Number(),
  periods: Type.Array(
    Type.Object({
      from: Time,
      to: Time,
      state: Type.String({
        description:
          'healthy, suspect, failed, stopped or unknown. A service is healthy while it has a healthy instance, and then has the state of the instance that it lost last.',
      }),
      reason: Type.Optional(
        Type.String({
          description:
            'failed: crashed, check_failed, exited or expired. stopped: revoked. unknown: no_record, node_away, cut_off or not_registered.',
        }),
      ),
    }),
    { description: 'Oldest first, without gaps, until now.' },
  ),
})
