/** Converts the periods of an entity or a service to JSON. */
import type { UptimeSchema } from '@rollcall/answers'
import { type Period, type Uptime, uptimeOf } from '@rollcall/core'
import { isoTime } from '@rollcall/http'
import type { Static } from '@sinclair/typebox'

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
