/** Receivers of alerts, mutes and deliveries. */
import { Type } from '@sinclair/typebox'
import { Time } from './parts.ts'

export const DeliverySchema = Type.Object({
  id: Type.String({ description: 'Id of the message, equal in all its attempts.' }),
  receiver: Type.String(),
  state: Type.String({ description: 'sending, retrying, delivered or failed.' }),
  attempts: Type.Integer(),
  node: Type.String({ description: 'Name of the node that made the last attempt.' }),
  at: Time,
  next_attempt_at: Type.Optional(Time),
  error: Type.Optional(Type.String()),
  event_count: Type.Integer({ description: '0 for a test.' }),
  events: Type.Array(
    Type.Object({ id: Type.String(), type: Type.String(), subject: Type.String(), text: Type.String() }),
    { description: 'The first five.' },
  ),
})

export const MuteSchema = Type.Object({
  service_id: Type.String(),
  name: Type.String(),
  reason: Type.String(),
  since: Time,
  until: Time,
  by_admin: Type.Optional(Type.Boolean({ description: 'True if only an admin can end or replace it.' })),
})

export const AlertsSchema = Type.Object({
  receivers: Type.Array(
    Type.Object({
      name: Type.String(),
      format: Type.String({ description: 'As in the setting alerts.receivers[].format.' }),
      nodes: Type.Array(Type.String(), { description: 'Names of the nodes that can send to it now.' }),
      teams: Type.Array(Type.String(), { description: 'Ids and handles in its filters.' }),
      waiting: Type.Integer({ description: 'Events that it has not accepted yet.' }),
    }),
    { description: 'Those of the node that answers. Without any, the other lists are empty.' },
  ),
  mutes: Type.Array(MuteSchema),
  deliveries: Type.Array(DeliverySchema, { description: 'Newest first.' }),
})
