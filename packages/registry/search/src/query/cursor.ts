/**
 * Encodes which hits the previous pages showed: those of the front, and the last one in order of score.
 *
 * Also encodes the day, the terms, their weights and the yardstick of the first page, which change with time and with other
 * documents. A reader who follows cursors therefore gets each unchanged document exactly once, on any node.
 *
 * Form: `1.<query>.<day>.<yardstick>.<terms>.<place>.<mark>…<weight>…`, numbers in base 36. A place is `<score>.<second>.<a|s|o><32 hex
 * digits>` (agent, service, service with an owner), or `0` in the front. The score of a suspect is negative. `_<count>` stands
 * for many weights of 0. The cursor of a weak answer ends with `.-`.
 */
import { type EntityId, entityTypeOf, isServiceId, parseEntryId } from '@rollcall/protocol'
import { CURSOR_CHARS_MAX, QUERY_SKILLS_MAX, QUERY_WORDS_MAX } from '../limits.ts'
import { FRONT_MAX } from '../ranking/front.ts'
import type { Place } from '../ranking/ranking.ts'
import type { Yardstick } from '../ranking/relevance.ts'
import { EXACT_SCORE, WEIGHT_MAX } from '../ranking/score.ts'

export interface Cursor {
  /** Last hit shown behind the front; undefined while the front goes on. */
  readonly after: Place | undefined
  /** Marks of the hits of the front that were shown. */
  readonly shown: readonly string[]
  /** Day of which standings count. */
  readonly day: number
  /** Weights of the query's words, then of its skills; 0 for those that the index lacked. */
  readonly weights: readonly number[]
  /** Marks of the terms that the words of the text stand for. */
  readonly terms: readonly string[]
  readonly yardstick: Yardstick
  /** Nothing fitted well on the first page. */
  readonly isWeak: boolean
}

const TERM_MARK_CHARS = 3
const PLACE = '(-?[0-9a-z]{1,11})\\.([0-9a-z]{1,11})\\.([aso])([0-9a-f]{32})'
const YARDSTICK = '([0-9a-z]{1,9})\\.([0-9a-z]{1,2})\\.([0-9a-z]{1,4})\\.([0-9a-z]{1,4})'
const FORM = new RegExp(
  `^1\\.([0-9a-z]{1,7})\\.([0-9a-z]{1,5})\\.${YARDSTICK}\\.((?:[0-9a-z]{3})*)\\.(?:0|${PLACE})((?:\\.[0-9a-z]{8})*)((?:\\.[0-9a-z]{1,4}|\\._[0-9a-z]{1,3})*)(\\.-)?$`,
)

/** Shortens an id to 8 characters. Their 38 bits distinguish the few ids of one cursor. */
export const markOf = (id: EntityId): string => {
  const kind = isServiceId(id) ? 2 ** 37 : Number(entityTypeOf(id) === 'service')
  return (Number.parseInt(id.slice(-9), 16) * 2 + kind).toString(36).padStart(8, '0')
}

/** Shortens a term to 3 characters. Among the few terms that are similar to a word, equal marks are rare and harmless. */
export const markOfTerm = (term: string): string =>
  (fingerprint([term]) % 36 ** TERM_MARK_CHARS).toString(36).padStart(TERM_MARK_CHARS, '0')

export const encodeCursor = (
  { after, shown, day, weights, terms, yardstick, isWeak }: Cursor,
  queryWords: readonly string[],
): string => {
  const place = after === undefined ? ['0'] : [after.score.toString(36), after.second.toString(36), placeId(after.id)]
  const { words, distance, unlike, alike } = yardstick
  const head = [fingerprint(queryWords), day, words, distance, unlike, alike].map((number) => number.toString(36))
  return ['1', ...head, terms.join(''), ...place, ...shown].join('.') + encodeWeights(weights) + (isWeak ? '.-' : '')
}

const encodeWeights = (weights: readonly number[]): string =>
  weights
    .map((weight) => `.${weight.toString(36)}`)
    .join('')
    .replace(/(?:\.0){4,}/g, (zeros) => `._${(zeros.length / 2).toString(36)}`)

/** Returns undefined unless there are `count` weights, and no more above 0 than a search uses. */
const decodeWeights = (text: string, count: number): number[] | undefined => {
  const weights: number[] = []
  for (const part of text.split('.').slice(1)) {
    const isRun = part.startsWith('_')
    const length = isRun ? fromBase36(part.slice(1)) : 1
    if (weights.length + length > count) return undefined
    for (let i = 0; i < length; i += 1) weights.push(isRun ? 0 : fromBase36(part))
  }
  const used = weights.filter((weight) => weight > 0).length
  return weights.length === count && used <= QUERY_WORDS_MAX + QUERY_SKILLS_MAX ? weights : undefined
}

const ID_PREFIXES: Readonly<Record<string, string>> = { a: 'zns:', s: 'zns:svc:', o: 'zns:service:' }

const placeId = (id: EntityId): string => {
  if (isServiceId(id)) return `o${id.slice(-32)}`
  return (entityTypeOf(id) === 'service' ? 's' : 'a') + id.slice(-32)
}

/** Returns undefined if the text is no cursor or belongs to other words. */
export const decodeCursor = (text: string, queryWords: readonly string[]): Cursor | undefined => {
  if (text.length > CURSOR_CHARS_MAX) return undefined
  const match = FORM.exec(text)
  if (match === null) return undefined
  const [, query, day, words, distance, unlike, alike, terms = '', ...place] = match
  const [score, second, kind = '', digits, marksText = '', weightsText = '', weak] = place
  const shown = marksText.split('.').slice(1)
  const weights = decodeWeights(weightsText, queryWords.length)
  if (fromBase36(query) !== fingerprint(queryWords) || weights === undefined) return undefined
  if (weights.some((weight) => weight > WEIGHT_MAX) || shown.length > FRONT_MAX) return undefined
  const yardstick = {
    words: fromBase36(words),
    distance: fromBase36(distance),
    unlike: fromBase36(unlike),
    alike: fromBase36(alike),
  }
  const cursor = {
    shown,
    day: fromBase36(day),
    weights,
    terms: terms.match(/.{3}/g) ?? [],
    yardstick,
    isWeak: weak !== undefined,
  }
  if (score === undefined) return { ...cursor, after: undefined }
  const id = parseEntryId(`${ID_PREFIXES[kind]}${digits}`)
  const after = { score: fromBase36(score), second: fromBase36(second) }
  if (id === undefined || !(after.score <= EXACT_SCORE) || !Number.isSafeInteger(after.second)) return undefined
  return { ...cursor, after: { ...after, id } }
}

const fromBase36 = (text: string | undefined): number => Number.parseInt(text ?? '', 36)

/** FNV-1a, 32 bits, of the words (Fowler, Noll, Vo). */
const fingerprint = (words: readonly string[]): number => {
  let hash = 0x811c9dc5
  for (const char of words.join('|')) hash = Math.imul(hash ^ (char.codePointAt(0) ?? 0), 0x01000193)
  return hash >>> 0
}
