/** Parameters that Consul's clients send. */
import { type Field, field } from '@rollcall/gateway'
import { type Failure, fail, ok } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'

const WAIT_DEFAULT_MS = 300_000
const WAIT_MAX_MS = 600_000
const DURATION = /^(?:\d{1,9}(?:\.\d{1,9})?(?:ms|s|m|h)){1,4}$/
const UNIT_MS: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000 }

const matching = (pattern: RegExp, expected: string, description: string): Field<string> => ({
  schema: Type.Optional(Type.String({ description })),
  read: (value = '', name) =>
    typeof value === 'string' && (value === '' || pattern.test(value)) ? ok(value) : invalid(name, expected),
})

const FILTER: Field<undefined> = {
  read: (value) =>
    value === undefined ? ok(undefined) : fail('malformed', 'filter is not supported: use tag and passing'),
}

/** Parameters of a blocking query. */
export const WAITING = {
  filter: FILTER,
  /** 0 if the client does not wait for a change. */
  index: field.convert(
    matching(/^\d{1,19}$/, 'a number', 'X-Consul-Index of the last answer: waits for another one.'),
    (text) => ok(Number(text)),
  ),
  /** Milliseconds. */
  wait: field.convert(
    matching(DURATION, 'a duration such as 30s', 'Maximum time to wait, such as 30s. Default: 5m.'),
    (text) => ok(Math.min(durationMs(text) || WAIT_DEFAULT_MS, WAIT_MAX_MS)),
  ),
}

export const INSTANCE_FILTERS = {
  /** In lower case. */
  tag: {
    schema: Type.Optional(Type.Array(Type.String(), { description: 'Only instances with all of these tags.' })),
    read: (tags = []) => ok([...new Set([tags].flat().map((one) => String(one).toLowerCase()))]),
  } satisfies Field<readonly string[]>,
  passing: {
    schema: Type.Optional(Type.Boolean({ description: 'Only active instances.' })),
    read: (value) => ok(value !== undefined && value !== 'false' && value !== '0'),
  } satisfies Field<boolean>,
}

/** Returns the milliseconds of a duration in the format of Go, such as `1m30s`. */
const durationMs = (text: string): number =>
  [...text.matchAll(/([\d.]+)([a-z]+)/g)].reduce(
    (sum, [, count, unit = '']) => sum + Number(count) * (UNIT_MS[unit] ?? 0),
    0,
  )

const invalid = (field: string, expected: string): Failure =>
  fail('malformed', `invalid ${field}: expected ${expected}`)
