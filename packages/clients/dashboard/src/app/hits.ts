/** What the views show about the results of a search: the matched words, and tags to narrow it. */
import type { Entity } from './api.ts'

/** Returns the words of a text and what stands between them, in order. Search results name matched words in this form. */
export const splitWords = (text: string): readonly string[] =>
  text.split(/([\p{L}\p{N}][\p{L}\p{N}\p{M}]*)/u).filter((part) => part !== '')

/** Returns the form in which tags and filters compare: trimmed, without case, in NFKC. */
export const folded = (text: string): string => text.normalize('NFKC').trim().toUpperCase()

/** Returns the tags that most of the agents have, the most frequent first. */
export const frequentTags = (agents: readonly Pick<Entity, 'tags'>[], limit: number): readonly string[] => {
  const counts = new Map<string, { readonly tag: string; readonly count: number }>()
  for (const [key, written] of agents.flatMap(({ tags }) => [...new Map(tags.map((tag) => [folded(tag), tag]))])) {
    const { tag = written, count = 0 } = counts.get(key) ?? {}
    counts.set(key, { tag, count: count + 1 })
  }
  return [...counts.values()]
    .sort((a, b) => b.count - a.count)
    .slice(0, limit)
    .map(({ tag }) => tag)
}
