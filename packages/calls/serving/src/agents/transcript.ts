/** All that an agent has made and said in one turn, and which of it is the answer. */
import type { Made } from '../tasks/chunk-feed.ts'
import { type Part, textPart, wordsOf } from './parts.ts'
import { addWithoutRepeats, passagesOf } from './passages.ts'
import type { Report } from './report.ts'
import type { Artifact } from './updates.ts'

/** What a part takes in memory beside its content, in characters. */
const PART_CHARS = 64
/** Each comparison reads the whole answer. */
const COMPARED_MAX = 100

const charsOf = (parts: readonly Part[]): number =>
  parts.reduce((sum, part) => sum + PART_CHARS + (wordsOf(part) || JSON.stringify(part.block)).length, 0)
const withoutThoughts = (parts: readonly Part[]): Part[] => parts.filter(({ aside }) => aside !== 'thought')
const withoutAsides = (parts: readonly Part[]): Part[] => parts.filter(({ aside }) => aside === undefined)
const keyOf = (part: Part): string => wordsOf(part) || JSON.stringify(part.block)
const flat = (parts: readonly Part[]): string => parts.map(keyOf).join('')

export class Transcript {
  /** An estimate of its size. */
  chars = 0
  /** By id, or by a number for those without one. */
  readonly #artifacts = new Map<string | number, Part[]>()
  readonly #streamed = new Set<string | number>()
  #unnamed = 0
  #said: Part[] = []
  #lastTrace: Part | undefined

  /** The content of the latest artifact. */
  get lastMade(): string {
    return flat([...this.#artifacts.values()].at(-1) ?? [])
  }

  get made(): Made {
    return [...this.#artifacts.values()].map((parts) => parts.map(({ block }) => block))
  }

  /** Only the first part of an appended chunk continues a text. */
  make({ id, parts }: Artifact, appends: boolean): void {
    const key = id || (appends ? this.#unnamed : ++this.#unnamed)
    const [added, held] = [withoutThoughts(parts), this.#artifacts.get(key)]
    // An empty last chunk often lacks `append`.
    if (added.length === 0) return
    this.#streamed.add(key)
    if (!appends || held === undefined) return this.#replace(key, added)
    for (const [at, part] of added.entries()) {
      const isJoined = at === 0 && part.text !== undefined && held.at(-1)?.text !== undefined
      held.push(isJoined ? textPart(`${held.pop()?.text}${part.text}`) : part)
      this.chars += charsOf([part]) - (isJoined ? PART_CHARS : 0)
    }
  }

  /** A stored task no longer says which parts were appended, so an equal artifact from the stream stays. */
  restore(artifacts: readonly Artifact[]): void {
    if (artifacts.length === 0) return
    const streamed = new Map([...this.#artifacts.values()].map((parts) => [flat(parts), parts]))
    const texts = artifacts.map(({ id, parts }) => [id, flat(withoutThoughts(parts))] as const)
    const [byId, known, whole] = [
      new Map<unknown, string>(texts),
      new Set(texts.map(([, text]) => text)),
      texts.map(([, text]) => text).join(''),
    ]
    const hasAll = whole.includes(flat([...this.#artifacts.values()].flat()))
    let comparisons = COMPARED_MAX
    for (const [key, parts] of this.#artifacts) {
      const [text, stored] = [flat(parts), byId.get(key)]
      const isOnlyStreamed =
        this.#streamed.has(key) && !hasAll && !known.has(text) && !(comparisons-- > 0 && whole.includes(text))
      if (isOnlyStreamed && stored === undefined) continue
      // The agent has replaced a draft, or stores only the last chunk.
      if (isOnlyStreamed && stored !== undefined && text.endsWith(stored)) streamed.set(stored, parts)
      else if (isOnlyStreamed) this.say(parts)
      this.#artifacts.delete(key)
      this.chars -= charsOf(parts)
    }
    for (const artifact of artifacts) {
      const parts = withoutThoughts(artifact.parts)
      const key = artifact.id === '' || this.#artifacts.has(artifact.id) ? ++this.#unnamed : artifact.id
      this.#replace(key, [...(streamed.get(flat(parts)) ?? passagesOf(parts))])
    }
  }

  /** Leaves only the artifacts that a stream has brought or changed. */
  dropStored(): void {
    for (const [key, parts] of this.#artifacts) {
      if (this.#streamed.has(key)) continue
      this.#artifacts.delete(key)
      this.chars -= charsOf(parts)
    }
  }

  say(message: readonly Part[]): void {
    const parts = withoutAsides(message)
    this.#lastTrace = message.findLast(({ aside }) => aside === 'trace') ?? this.#lastTrace
    this.chars += charsOf(parts) - charsOf(addWithoutRepeats(this.#said, parts))
  }

  /** Takes the messages in the history of the turn. It has what fell between two polls, but may lack what was only streamed. */
  recall(messages: readonly (readonly Part[])[]): void {
    const [history, heard] = [withoutAsides(messages.flat()), this.#said]
    if (history.length === 0 || flat(heard).includes(flat(history))) return
    const [known, heardKeys] = [new Set(history.map(keyOf)), new Set(heard.map(keyOf))]
    const onlyStreamed = notIn(history, passagesOf(heard.filter((part) => !known.has(keyOf(part)))))
    const missedAt = messages.findIndex((parts) => withoutAsides(parts).some((part) => !heardKeys.has(keyOf(part))))
    if (missedAt < 0 && onlyStreamed.length > 0) return
    const at = heard[0] !== undefined && known.has(keyOf(heard[0])) ? missedAt : 0
    this.#said = []
    for (const message of messages.toSpliced(at, 0, onlyStreamed)) this.say(message)
  }

  /** @param last the parts of the message that ends the turn. Without them and without artifacts, all that was said is the answer. */
  answer(last: readonly Part[]): Pick<Report, 'content' | 'earlier' | 'partsMade'> {
    const made = [...this.#artifacts.values()].flat()
    const known = new Set([...made.map(keyOf), flat(made)].map((text) => text.trim()))
    const final = [...made, ...withoutThoughts(last).filter((part) => !known.has(keyOf(part).trim()))]
    const said = this.#said.length === 0 && this.#lastTrace ? [this.#lastTrace] : this.#said
    if (flat(final).trim() === '') return { content: passagesOf(said).map(({ block }) => block) }
    const rest = notIn(final, passagesOf(this.#said))
    const files = rest.filter((part) => wordsOf(part) === '')
    return {
      content: [...final, ...files].map(({ block }) => block),
      partsMade: [...this.#artifacts.values()].map(({ length }) => length),
      earlier: rest.map(wordsOf).filter(Boolean).join('\n'),
    }
  }

  #replace(key: string | number, parts: Part[]): void {
    this.chars += charsOf(parts) - charsOf(this.#artifacts.get(key) ?? [])
    this.#artifacts.set(key, parts)
  }
}

/** Returns the passages that `others` do not contain. */
const notIn = (others: readonly Part[], passages: readonly Part[]): Part[] => {
  const whole = flat(others)
  if (whole.includes(flat(passages).trim())) return []
  return passages.filter((part, at) => at < passages.length - COMPARED_MAX || !whole.includes(keyOf(part).trim()))
}
