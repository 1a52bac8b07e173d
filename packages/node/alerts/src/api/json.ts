import type { DeliverySchema, MuteSchema } from '@rollcall/answers'
import { isoTime } from '@rollcall/http'
import type { Static } from '@sinclair/typebox'
import type { DeliveryView, Mute } from './views.ts'

export const deliveryJson = (view: DeliveryView): Static<typeof DeliverySchema> => {
  const { atMs, nextAttemptMs, error, eventCount, events, ...same } = view
  return {
    ...same,
    at: isoTime(atMs),
    ...(nextAttemptMs !== undefined && { next_attempt_at: isoTime(nextAttemptMs) }),
    ...(error !== undefined && { error }),
    event_count: eventCount,
    events: [...events],
  }
}

export const muteJson = ({ serviceId, name, reason, fromMs, untilMs, isOfAdmin }: Mute): Static<typeof MuteSchema> => ({
  service_id: serviceId,
  name,
  reason,
  since: isoTime(fromMs),
  until: isoTime(untilMs),
  ...(isOfAdmin && { by_admin: true }),
})
