/**
 * Tells the caller which parts of its request had no effect. Refusing them would break clients that are newer than the
 * node, and those that have always sent more than the node reads.
 */
import { isJsonObject, type JsonObject, nearestName, quoteText } from '@rollcall/protocol'
import type { FastifyReply } from 'fastify'

const NAMED_MAX = 10
const NAME_CHARS_MAX = 64
/** nginx rejects responses with more than 4 kB of headers. */
const HEADER_CHARS_MAX = 1024

/** Names that other registries use for our members. */
const SYNONYMS: ReadonlyMap<string, string> = new Map([
  ['description', 'summary'],
  ['url', 'entity_url'],
  ['type', 'entity_type'],
  ['capabilities', 'capability_summary'],
  ['protocols', 'capability_summary'],
])

/** Returns a warning for each of the first names in `given` that are not `known`. */
export const unknownNames = (what: 'field' | 'parameter', given: JsonObject, known: readonly string[]): string[] => {
  const unknown = Object.keys(given).filter((name) => !known.includes(name))
  const warnings = unknown.slice(0, NAMED_MAX).map((name) => {
    const meant = known.find((other) => other === SYNONYMS.get(name)) ?? nearestName(name, known)
    const hint = meant === undefined ? '' : `; did you mean "${meant}"?`
    return `unknown ${what} ${quoteText(name, NAME_CHARS_MAX)} was ignored${hint}`
  })
  const more = unknown.length - NAMED_MAX
  return more > 0 ? [...warnings, `${more} more unknown ${what}s were ignored`] : warnings
}

const warningsOf = new WeakMap<FastifyReply, readonly string[]>()

/** Adds warnings to the header `X-Warning`, which also answers that are lists, cards or failures can have. */
export const warn = (reply: FastifyReply, added: readonly string[]): void => {
  if (added.length === 0) return
  const warnings = [...(warningsOf.get(reply) ?? []), ...added]
  warningsOf.set(reply, warnings)
  const ascii = warnings
    .join(', ')
    .replace(/[^ -~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)
  reply.header('x-warning', ascii.slice(0, HEADER_CHARS_MAX))
}

/** Adds the member `warnings` to an answer that is an object and has none of its own. */
export const withWarnings = (reply: FastifyReply, answer: unknown): unknown => {
  const warnings = warningsOf.get(reply)
  const isPlain = warnings !== undefined && isJsonObject(answer) && Object.getPrototypeOf(answer) === Object.prototype
  return isPlain ? { warnings, ...answer } : answer
}
