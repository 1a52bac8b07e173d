import { fail, ok, type Result } from '../errors/result.ts'
import { quoteText } from './user-text.ts'

const UNITS: readonly (readonly [RegExp, number])[] = [
  [/^(?:ms|msecs?|milliseconds?)$/, 1],
  [/^(?:s|secs?|seconds?)$/, 1000],
  [/^(?:m|mins?|minutes?)$/, 60_000],
  [/^(?:h|hrs?|hours?)$/, 3_600_000],
  [/^(?:d|days?)$/, 86_400_000],
  [/^(?:w|weeks?)$/, 604_800_000],
]
const PART = /(\d+(?:\.\d+)?|\.\d+)\s*([a-z]+)\s*/gy

/**
 * Parses a duration such as `500ms`, `30s`, `5m`, `2h`, `30d` or `1h30m` into whole milliseconds. A number without a
 * unit, except 0, needs `defaultUnit`.
 */
export const parseDuration = (
  text: string,
  options: { readonly defaultUnit?: 'ms' | 's' | 'm' | 'h' | 'd' } = {},
): Result<number> => {
  const lower = text.trim().toLowerCase()
  const isBare = /^\d+(?:\.\d+)?$/.test(lower)
  const unit = options.defaultUnit ?? (lower === '0' ? 's' : '')
  const written = isBare ? lower + unit : lower
  let ms = 0
  let length = 0
  for (const [part, amount, name = ''] of written.matchAll(PART)) {
    ms += Number(amount) * (UNITS.find(([names]) => names.test(name))?.[1] ?? Number.NaN)
    length += part.length
  }
  if (length > 0 && length === written.length && Number.isSafeInteger(Math.round(ms))) return ok(Math.round(ms))
  const problem = isBare && unit === '' ? 'has no unit' : 'is not a duration'
  return fail('validation_failed', `${quoteText(text)} ${problem}; write it like 500ms, 30s, 5m, 2h or 30d`)
}
