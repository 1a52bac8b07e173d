/**
 * Handles, entity names and full names: `registry-host/handle/entity-name` (zynd-wire.md §1).
 *
 * Lookups ignore the host, because every node of a cluster has all names. Clients often send the name of another host,
 * or none.
 */

import { fail, ok, type Result } from '../errors/result.ts'
import { sha256 } from '../signing/sha256.ts'
import { base16, utf8 } from '../text/text.ts'
import { foldText, quoteText } from '../text/user-text.ts'

/** Components of the full name of an entity. */
export interface Fqan {
  /** Empty if not specified. */
  readonly host: string
  readonly handle: string
  readonly name: string
  /** Empty if not specified. */
  readonly version: string
}

const NAME = /^[a-z][a-z0-9-]{2,39}$/
const RESERVED: ReadonlySet<string> = new Set([
  'zynd',
  'system',
  'admin',
  'test',
  'root',
  'registry',
  'anonymous',
  'unknown',
])

/** Returns the reason why `text` is not a valid entity name, or undefined if it is valid. */
export const nameProblem = (text: string): string | undefined =>
  NAME.test(text) && !text.endsWith('-') && !text.includes('--')
    ? undefined
    : 'expected 3 to 40 characters of a-z, 0-9 and single hyphens, starting with a letter and not ending with a hyphen'

/** Returns the reason why `text` is not a valid handle, or undefined if it is valid. */
export const handleProblem = (text: string): string | undefined =>
  RESERVED.has(text) ? 'it is reserved' : nameProblem(text)

/** Validates a handle or an entity name from a request. */
export const checkedName = (what: 'handle' | 'entity_name', text: unknown): Result<string> => {
  if (typeof text !== 'string') return fail('validation_failed', `${what} is not a string`, { field: what })
  const problem = what === 'handle' ? handleProblem(text) : nameProblem(text)
  if (problem === undefined) return ok(text)
  return fail('validation_failed', `invalid ${what} ${quoteText(text)}: ${problem}`, {
    field: what,
  })
}

/** Returns a handle as people type it, such as `@Ada-Labs`, in the form in which it is claimed. */
export const foldHandle = (text: string): string => foldText(text).replace(/^@(?=.)/, '')

/** Names that differ only in case, spaces or Unicode form are one name. */
export const plainName = (name: string): string => foldText(name).replace(/\s+/g, ' ')

export const formatFqan = (fqan: Pick<Fqan, 'host' | 'handle' | 'name'>): string =>
  `${fqan.host}/${fqan.handle}/${fqan.name}`

/**
 * Parses the spellings in zynd-wire.md §4.2: `host/handle/name`, `handle/name`, `@handle/name` and `name.handle.zynd`.
 * Each may start with `zns://` or `agdns://` and end with `@version` and `#capability`.
 */
export const parseFqan = (text: string): Fqan | undefined => {
  const [withoutCapability = ''] = text
    .trim()
    .replace(/^(zns|agdns):\/\//i, '')
    .split('#')
  const [path = '', version = '', ...beyond] = withoutCapability.replace(/^@/, '').split('@')
  if (beyond.length > 0) return undefined
  const parts = partsOf(foldText(path))
  if (parts === undefined) return undefined
  const { host, handle, name } = parts
  return nameProblem(handle) === undefined && nameProblem(name) === undefined
    ? { host, handle, name, version }
    : undefined
}

const partsOf = (path: string): Omit<Fqan, 'version'> | undefined => {
  const [first = '', second = '', third = '', ...beyond] = path.split('/')
  if (beyond.length > 0) return undefined
  if (third !== '') return { host: first, handle: second.replace(/^@/, ''), name: third }
  if (second !== '') return { host: '', handle: first, name: second }
  const [name = '', handle = '', top = '', ...rest] = path.split('.')
  return top === 'zynd' && rest.length === 0 ? { host: '', handle, name } : undefined
}

const LABEL_CHARS_MAX = 63

/** Returns a display name as a DNS label: `Flight Search` becomes `flight-search`. Empty without a letter or digit. */
export const slugOf = (name: string): string =>
  name
    .toLowerCase()
    .replace(/[^a-z0-9]+/g, '-')
    .replace(/^-/, '')
    .slice(0, LABEL_CHARS_MAX)
    .replace(/-$/, '')

const SERVICE_CHARS_MAX = 40
const HASH_CHARS = 6

/**
 * Returns the service of a team that a name means, in a watcher's sources, in a rule and in a command. Services have stricter names than
 * people write: `order_api` means `order-api`, and `db` means `payments-db`. A name that loses more than accents and separators gets a
 * hash, so that `C++ API` and `C# API` do not become replicas.
 */
export const serviceNameOf = (team: string, name: string): string => {
  if (nameProblem(name) === undefined) return name
  const plain = foldText(name).normalize('NFKD').replace(/\p{M}/gu, '')
  const slug = /^[a-z].{2}/.test(slugOf(plain)) ? slugOf(plain) : slugOf(`${team}-${plain}`)
  if (nameProblem(slug) === undefined && /^[\w ./-]+$/.test(plain)) return slug
  const start = slug.slice(0, SERVICE_CHARS_MAX - HASH_CHARS - 1).replace(/-$/, '')
  return `${start}-${base16(sha256(utf8(foldText(name)))).slice(0, HASH_CHARS)}`
}

type InTeam = { readonly team: string; readonly service: string }

/** Returns a scope with the name that `serviceNameOf` gives. A whole team, and a service without a team, stay as they are. */
export const adaptedScope = ({ team, service }: InTeam): InTeam => ({
  team,
  service: team === '' || service === '' ? service : serviceNameOf(team, service),
})

export const isSameService = (one: InTeam, other: InTeam): boolean =>
  one.team === other.team &&
  (one.service === other.service || adaptedScope(one).service === adaptedScope(other).service)
