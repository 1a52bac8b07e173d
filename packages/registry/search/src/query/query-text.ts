import { type EntityId, parseEntityId } from '@rollcall/protocol'
import { QUERY_SKILLS_MAX, VALUE_CHARS_MAX } from '../limits.ts'
import { STOP_WORDS } from '../text/stop-words.ts'
import { fqanKey } from '../text/terms.ts'
import { queryTokens } from '../text/tokenizer.ts'

/** Interpretation of the text of a query. */
export type QueryText =
  | { readonly kind: 'browse' }
  /** The text is an entity id: the one with that id. */
  | { readonly kind: 'id'; readonly id: EntityId }
  /** Matches any of the words. `fqan` is the text as an FQAN if it may be one. Text without letters and digits has no words. */
  | {
      readonly kind: 'words'
      readonly words: readonly string[]
      /** All words are stop words, which are useful only in names, tags and categories. */
      readonly hasOnlyStopWords: boolean
      /** Neighboring words written as one, `git hub` as `github`; they count where the index has them. */
      readonly joined: readonly string[]
      /** The word that may be unfinished: the last one. */
      readonly last: string | undefined
      readonly fqan: string | undefined
    }

export const readQueryText = (text: string): QueryText => {
  const trimmed = text.slice(0, VALUE_CHARS_MAX).trim()
  if (trimmed === '') return { kind: 'browse' }
  const id = parseEntityId(trimmed)
  if (id !== undefined) return { kind: 'id', id }
  const all = queryTokens(trimmed)
  const telling = all.filter((word) => !STOP_WORDS.has(word))
  const words = [...new Set(telling.length > 0 ? telling : all)]
  const pairs = words.slice(1).map((word, i) => `${words[i]}${word}`)
  return {
    kind: 'words',
    words,
    hasOnlyStopWords: telling.length === 0,
    joined: [...new Set(pairs)],
    last: all.at(-1),
    fqan: trimmed.includes('/') ? fqanKey(trimmed) : undefined,
  }
}

/** The distinct words of a query's skills. */
export const readSkills = (skills: readonly string[]): string[] =>
  distinct(skills.slice(0, QUERY_SKILLS_MAX).flatMap(queryTokens), QUERY_SKILLS_MAX)

const distinct = (words: readonly string[], max: number): string[] => [...new Set(words)].slice(0, max)
