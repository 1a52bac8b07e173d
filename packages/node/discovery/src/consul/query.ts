/** Parameters that Consul's clients send. */
import { type Field, field } from '@rollcall/http'
import { type Failure, fail, nameProblem, ok, parseDuration, slugOf } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import type { ServiceCatalog } from '../instances/catalog.ts'
import { DATACENTER } from '../instances/consul-entry.ts'
import { labelOfName } from '../instances/labels.ts'
import { repeated } from '../selection.ts'
import { type Filter, parseFilter } from './filter.ts'

const WAIT_DEFAULT_MS = 300_000
const WAIT_MAX_MS = 600_000
const FILTER_CHARS_MAX = 4_096

const text = (description: string): Field<string> => ({
  schema: Type.Optional(Type.String({ description })),
  read: (value = '', name) => (typeof value === 'string' ? ok(value) : invalid(name, 'one value')),
})

/** True if the client names another place than the only one that there is. */
const isOtherThan = (place: string): Field<boolean> => ({ read: (value = '') => ok(value !== '' && value !== place) })

const isPresent: Field<boolean> = { read: (value) => ok(value !== undefined) }

/** Parameters without an effect. The response names them, because a node does not give what they ask for. */
export const NOT_APPLIED = [
  'dc',
  'ns',
  'partition',
  'peer',
  'sameness-group',
  'near',
  'consistent',
  'pretty',
  'token',
  'merge-central-config',
] as const

/** Parameters of all requests. */
export const COMMON = {
  /** 0 if the client does not wait for a change. */
  index: field.convert(text('X-Consul-Index of the last answer: waits for another one.'), (index, name) =>
    /^\d{0,19}$/.test(index) ? ok(Number(index)) : invalid(name, 'a number'),
  ),
  /** Milliseconds. */
  wait: field.convert(text('Maximum time to wait, such as 30s. Default: 5m.'), (wait, name) => {
    const ms = parseDuration(wait || '0')
    return ms.ok ? ok(Math.min(ms.value || WAIT_DEFAULT_MS, WAIT_MAX_MS)) : invalid(name, 'a duration such as 30s')
  }),
  dc: isOtherThan(DATACENTER),
  ns: isOtherThan('default'),
  partition: isOtherThan('default'),
  peer: isOtherThan(''),
  'sameness-group': isOtherThan(''),
  'node-meta': repeated('Selects nothing, because hosts have no metadata.'),
  // These allow an answer from any node, which is what clients get.
  stale: isPresent,
  cached: isPresent,
  near: isPresent,
  consistent: isPresent,
  pretty: isPresent,
  token: isPresent,
  'merge-central-config': isPresent,
}

export const filterOf = (selectors: readonly string[]): Field<Filter | undefined> =>
  field.convert<string, Filter | undefined>(
    field.text(FILTER_CHARS_MAX, { description: 'An expression of Consul, without `matches`.' }),
    (filter) => (filter === '' ? ok(undefined) : parseFilter(filter, selectors)),
  )

export const PASSING: Field<boolean> = {
  schema: Type.Optional(Type.Boolean({ description: 'Only passing instances.' })),
  read: (value = 'false', name) => {
    if (/^(?:|1|t|true)$/i.test(String(value))) return ok(true)
    return /^(?:0|f|false)$/i.test(String(value)) ? ok(false) : invalid(name, 'true or false')
  },
}

/** Returns the name of the service that a client asks for by a label or a display name. */
export const serviceAskedFor = (asked: string, catalog: ServiceCatalog): string => {
  const label = asked.trim().toLowerCase()
  const parts = label.split('.')
  // No display name may stand in for the name under a handle.
  if (/^[a-z0-9-]+$/.test(label) || (parts.length === 2 && parts.every((part) => nameProblem(part) === undefined)))
    return label
  const group = labelOfName(asked)
  const isSpelledBySlug = /^[\w .-]+$/.test(label) && slugOf(label) !== ''
  if (catalog.find(group) === undefined) return isSpelledBySlug ? slugOf(label) : group
  return catalog.groups.namesOf(group)[0] ?? group
}

const invalid = (name: string, expected: string): Failure => fail('malformed', `invalid ${name}: expected ${expected}`)
