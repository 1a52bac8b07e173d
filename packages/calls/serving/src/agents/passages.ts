/**
 * Makes passages of the texts of statuses, messages and stored artifacts, where A2A does not say whether one continues another. In
 * doubt they stay apart: "12" and "3 are overdue" must not become "123 are overdue".
 */
import { parseJson } from '@rollcall/protocol'
import { type Part, textPart } from './parts.ts'

/** Fewer texts do not show whether they are the tokens of a model. */
const TOKENS_MIN = 8

const hasWords = (text: string): boolean => /\S\s+\S/.test(text)
const meetBetweenWords = (before: string, after: string): boolean =>
  /\s/.test(before.slice(-1) + after.slice(0, 1)) || /^[.,;:!?](?:\s|$)/.test(after)

/** Joins texts that meet at a space or before punctuation, which changes no word, the halves of a word in a stream of tokens, and the pieces of one JSON value. */
export const passagesOf = (parts: readonly Part[]): readonly Part[] => {
  const whole = parts.length > 1 && parts.every(({ text }) => text) ? parts.map(({ text }) => text).join('') : ''
  if (/^[{[]/.test(whole) && parseJson(whole) !== undefined) return [textPart(whole)]
  const spaced = parts.filter(({ text }, at) => text?.startsWith(' ') || parts[at - 1]?.text?.endsWith(' ')).length
  const areTokens = parts.length >= TOKENS_MIN && spaced >= parts.length / 3
  const continues = (before: string, after: string): boolean =>
    meetBetweenWords(before, after) ||
    (areTokens && !hasWords(before) && !hasWords(after) && !(/[.!?…]$/.test(before) && /^\p{Lu}/u.test(after)))
  const passages: Part[] = []
  for (const [at, part] of parts.entries()) {
    const before = parts[at - 1]?.text
    const isJoined = before !== undefined && part.text !== undefined && continues(before, part.text)
    passages.push(isJoined ? textPart(`${passages.pop()?.text}${part.text}`) : part)
  }
  return passages
}

/** Texts that have replaced their own beginning. */
const grown = new WeakSet<Part>()

/** Adds the parts of one message to `said`. Removes and returns the last parts there, if the message says them again. */
export const addWithoutRepeats = (said: Part[], message: readonly Part[]): readonly Part[] => {
  const [first] = message
  const pieces = first?.text === undefined ? 0 : piecesOf(first.text, said)
  const beginnings = first?.text === undefined || pieces > 0 ? 0 : beginningsOf(first.text, said)
  const removed = said.splice(said.length - pieces - beginnings)
  if (first !== undefined && beginnings > 0) grown.add(first)
  for (const part of message) said.push(part)
  return removed
}

/** ADK sends the whole text once more after its last piece. A single word that comes twice is meant twice. */
const piecesOf = (text: string, said: readonly Part[]): number => {
  let [count, end] = [0, text.length]
  for (
    let one = said.at(-1)?.text;
    one !== undefined && end > 0 && text.endsWith(one, end);
    one = said.at(-1 - ++count)?.text
  )
    end -= one.length
  if (end > 0) return 0
  return (hasWords(text) ? count > 1 || text === text.trim() : count > 2 || grown.has(said.at(-1) as Part)) ? count : 0
}

/** LangGraph sends the whole text so far with each token. But "Deleted user 12" does not repeat "Deleted user 1". */
const beginningsOf = (text: string, said: readonly Part[]): number => {
  let [count, longer] = [0, text]
  for (
    let one = said.at(-1)?.text;
    one !== undefined && one !== longer && longer.startsWith(one);
    one = said.at(-1 - ++count)?.text
  )
    longer = one
  const last = said.at(-1)
  if (count === 0 || last?.text === undefined || !/\p{L}/u.test(text)) return 0
  const keepsWords =
    meetBetweenWords(last.text, text.slice(last.text.length)) && (hasWords(last.text) || last.text === last.text.trim())
  const onlyCounts = hasWords(longer) && /^\d+$/.test(text.slice(longer.length))
  return (count > 1 && !onlyCounts) || grown.has(last) || keepsWords ? count : 0
}
