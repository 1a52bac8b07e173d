/** Events, transitions and uptime. */
import { GOODBYE_REASONS } from '@rollcall/protocol'
import { type Static, Type } from '@sinclair/typebox'
import { Time } from './parts.ts'

const EVENT_TYPES = [
  'Of an entity: registered, updated, deregistered or tools_changed.',
  'Of its health: active, inactive, suspect or recovered.',
  'Of a service: service_created, service_updated or service_removed.',
  'Of a developer: developer_registered, developer_updated or developer_deregistered.',
  'Of a handle or name: handle_claimed, handle_released, handle_lost, name_registered, name_released or name_lost.',
  'The type gap means that you may have missed events.',
].join(' ')

const EVENT_REASONS = [
  'owner: the owner made the change with a signed request.',
  'beat (active): the entity sent a heartbeat.',
  'goodbye (inactive): the entity sent a goodbye.',
  'silence, lease_ended (inactive): no heartbeat came before the end of the threshold, or of the lease.',
  'connection_lost (suspect): the entity lost the connection to its home node.',
  'node_unreachable (suspect): its home node cannot be reached.',
  'removed (deregistered): an operator removed the record.',
  'unused (deregistered): the registration expired without ever getting a heartbeat.',
  'expired (deregistered): the instance was inactive for too long.',
  'revoked (inactive, deregistered): the token or the secret of the instance is no longer valid.',
  'from_future (inactive, deregistered): the clock of the node was wrong, and it has dropped data that was dated in the future.',
  'conflict_duplicate_name (handle_lost, name_lost): somebody else had claimed it earlier.',
].join(' ')

export const EventSchema = Type.Object(
  {
    cursor: Type.String({
      description:
        'Send it as since to resume after this event. It is valid only at this node, until the node restarts. The cursor 0-0 brings all events that the node keeps.',
    }),
    type: Type.String({ description: EVENT_TYPES }),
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
    reason: Type.Optional(Type.String({ description: EVENT_REASONS })),
    goodbye_reason: Type.Optional(Type.String({ enum: GOODBYE_REASONS })),
    calls: Type.Optional(
      Type.String({ description: 'If an update changes the verdict on its calls: failing, readmitted or recovered.' }),
    ),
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
            'failed: crashed, check_failed, calls_failed, exited or expired. stopped: revoked. unknown: no_record, node_away, cut_off or not_registered.',
        }),
      ),
    }),
    { description: 'Oldest first, without gaps, until now.' },
  ),
})
