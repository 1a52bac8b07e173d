/** Converts the periods of an entity or a service to JSON. */
import { type Period, type Uptime, uptimeOf } from '@rollcall/core'
import { isoTime } from '@rollcall/http'
import { type Static, Type } from '@sinclair/typebox'

const Time = Type.String({ format: 'date-time' })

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

/** Rounds down, so that only a time without any outage has 100. */
export const percentOf = ({ upMs, downMs }: Uptime): number | null =>
  upMs + downMs === 0 ? null : Math.floor((100_000 * upMs) / (upMs + downMs)) / 1_000

export const uptimeJson = (id: string, periods: readonly Period[]): Static<typeof UptimeSchema> => {
  const uptime = uptimeOf(periods)
  return {
    id,
    uptime_percent: percentOf(uptime),
    up_seconds: uptime.upMs / 1_000,
    down_seconds: uptime.downMs / 1_000,
    stopped_seconds: uptime.stoppedMs / 1_000,
    unknown_seconds: uptime.unknownMs / 1_000,
    periods: periods.map(({ fromMs, toMs, state, reason }) => ({
      from: isoTime(fromMs),
      to: isoTime(toMs),
      state,
      ...(reason === undefined ? {} : { reason }),
    })),
  }
}
