const DAY_MS = 86_400_000
const DAYS_MAX = 4_096

/** Dates up to their `T`, by the number of their day. */
const dates = new Map<number, string>()
const TWO_DIGITS = Array.from({ length: 60 }, (_, number) => String(number).padStart(2, '0'))
const FRACTIONS = Array.from({ length: 1_000 }, (_, ms) => `.${String(ms).padStart(3, '0')}Z`)

/**
 * Formats milliseconds since the Unix epoch as RFC 3339 with milliseconds. `toISOString` takes several times as long, and a page
 * of results has 60 times.
 */
export const isoTime = (ms: number): string => {
  if (!Number.isInteger(ms) || ms < 0 || ms > 8e15) return new Date(ms).toISOString()
  const day = Math.floor(ms / DAY_MS)
  const ofDay = ms - day * DAY_MS
  const seconds = Math.floor(ofDay / 1_000)
  const [hour, minute] = [TWO_DIGITS[Math.floor(seconds / 3_600)], TWO_DIGITS[Math.floor(seconds / 60) % 60]]
  return `${dates.get(day) ?? dateOf(day)}${hour}:${minute}:${TWO_DIGITS[seconds % 60]}${FRACTIONS[ofDay % 1_000]}`
}

const dateOf = (day: number): string => {
  if (dates.size === DAYS_MAX) dates.clear()
  const date = new Date(day * DAY_MS).toISOString().slice(0, -'00:00:00.000Z'.length)
  dates.set(day, date)
  return date
}
