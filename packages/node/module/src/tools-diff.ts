/** Compares two versions of tools, word by word. */
import type { TextPartSchema, ToolChangeSchema } from '@rollcall/answers'
import type { ToolSet } from '@rollcall/core'
import { nextIteration } from '@rollcall/http'
import { canonicalJson, isJsonObject, type Json, normalTool, type Tool } from '@rollcall/protocol'
import type { Static } from '@sinclair/typebox'

type Part = Static<typeof TextPartSchema>
export type ToolChange = Static<typeof ToolChangeSchema>

/** Limits of the comparison by words, for one text and for all. Beyond them, a text shows as replaced. */
const WORDS = { chars: 20_000, edits: 300, allChars: 200_000 } as const
/** A tool with more values, or with longer paths to them, is compared by its members, each as JSON. */
const LEAVES = { count: 500, pathChars: 300 } as const
/** Tools compared between two iterations of the event loop. */
const PAGE = 20

export const diffTools = async (before: ToolSet, after: ToolSet): Promise<ToolChange[]> => {
  // Most nodes never get such a request.
  const { diffWordsWithSpace } = await import('diff')
  let charsLeft: number = WORDS.allChars
  const partsOf = async (from = '', to = ''): Promise<Part[]> => {
    const chars = from.length + to.length
    if (from === '' || to === '' || chars > Math.min(WORDS.chars, charsLeft)) return replaced(from, to)
    charsLeft -= chars
    await nextIteration()
    const words = diffWordsWithSpace(from, to, { maxEditLength: WORDS.edits })
    const parts = words?.map(({ value: text, added, removed }) =>
      added || removed ? { text, change: added ? ('added' as const) : ('removed' as const) } : { text },
    )
    return parts ?? replaced(from, to)
  }
  const changes: ToolChange[] = []
  if (before.instructions !== after.instructions) {
    const fields = [{ field: 'instructions', parts: await partsOf(before.instructions, after.instructions) }]
    changes.push({ tool: null, change: changeOf(before.instructions, after.instructions), fields })
  }
  for (const [at, [from, to]] of pairsOf(before.tools.map(normalTool), after.tools.map(normalTool)).entries()) {
    const fields: ToolChange['fields'] = []
    for (const [field, old, now] of differences(from, to)) fields.push({ field, parts: await partsOf(old, now) })
    changes.push({ tool: (to ?? from)?.name ?? '', change: changeOf(from, to), fields })
    if (at % PAGE === 0) await nextIteration()
  }
  return changes
}

const changeOf = (from: unknown, to: unknown): ToolChange['change'] => {
  if (from === undefined) return 'added'
  return to === undefined ? 'removed' : 'changed'
}

/** Returns what lies between the words that both texts start and end with as removed and added. */
const replaced = (from: string, to: string): Part[] => {
  const shared = Math.min(from.length, to.length)
  let [start, end] = [0, 0]
  while (start < shared && from[start] === to[start]) start++
  start = start === 0 ? 0 : from.lastIndexOf(' ', start - 1) + 1
  while (end < shared - start && from.at(-1 - end) === to.at(-1 - end)) end++
  while (end > 0 && from.at(-end) !== ' ') end--
  return [
    { text: from.slice(0, start) },
    { text: from.slice(start, from.length - end), change: 'removed' as const },
    { text: to.slice(start, to.length - end), change: 'added' as const },
    { text: from.slice(from.length - end) },
  ].filter(({ text }) => text !== '')
}

type Pair = readonly [Tool | undefined, Tool | undefined]

/** Pairs the tools that differ by their names. A list can have a name twice. */
const pairsOf = (before: readonly Tool[], after: readonly Tool[]): Pair[] => {
  const unmatched = new Map<string, Tool[]>()
  for (const tool of before) {
    const text = canonicalJson(tool)
    unmatched.set(text, [...(unmatched.get(text) ?? []), tool])
  }
  const added = after.filter((tool) => unmatched.get(canonicalJson(tool))?.pop() === undefined)
  const removed = [...unmatched.values()].flat()
  const pairs = added.map((tool): Pair => {
    const at = removed.findIndex(({ name }) => name === tool.name)
    return [at < 0 ? undefined : removed.splice(at, 1)[0], tool]
  })
  return [...pairs, ...removed.map((tool): Pair => [tool, undefined])]
}

type Difference = readonly [field: string, from: string | undefined, to: string | undefined]

/** Returns the values that differ. Objects that both tools have are compared member by member. */
const differences = (from: Tool | undefined, to: Tool | undefined): Difference[] => {
  const found: Difference[] = []
  const compare = (path: string, a: Json | undefined, b: Json | undefined): void => {
    const keys = isJsonObject(a) && isJsonObject(b) ? new Set([...Object.keys(a), ...Object.keys(b)]) : undefined
    const fits = path === '' || (found.length + (keys?.size ?? 0) <= LEAVES.count && path.length <= LEAVES.pathChars)
    if (keys !== undefined && fits) {
      for (const key of keys) compare(path === '' ? key || '""' : `${path}.${key}`, memberOf(a, key), memberOf(b, key))
      return
    }
    // Quotes tell the text "1" from the number, and an empty text from none.
    const isText = [a, b].every((value) => value === undefined || typeof value === 'string') && Boolean(a || b)
    const [old, now] = [a, b].map((value) =>
      value === undefined || isText ? (value as string | undefined) : canonicalJson(value),
    )
    if (old !== now && path !== 'name') found.push([path, old, now])
  }
  compare('', from ?? {}, to ?? {})
  return found
}

const memberOf = (value: Json | undefined, key: string): Json | undefined =>
  isJsonObject(value) && Object.hasOwn(value, key) ? value[key] : undefined
