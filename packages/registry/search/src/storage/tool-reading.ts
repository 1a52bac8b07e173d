/** Reads a list of tools in small steps, because one list can have 1 MiB of text. */
import { copyOf, cutText, isJsonObject, type Json, type Tool } from '@rollcall/protocol'
import { unitVector, type WordVectors } from '../meaning/word-vectors.ts'
import { listImpactOf, TOOL_NAME, TOOL_TAGS, TOOL_TEXT } from '../ranking/tools.ts'
import { impactOf, occurrenceWeight } from '../text/fields.ts'
import { eachWord, nameTerms } from '../text/terms.ts'

/** Characters of one step. Scripts without spaces take a few milliseconds. */
const STEP_CHARS = 2048
/** Characters that the next step repeats if no space is near, so that no pair of characters is lost. */
const OVERLAP_CHARS = 4
const SHOWN_CHARS_MAX = 200
/** Terms of one step. */
export const STEP_TERMS = 512

/** An entry has the number of a tool in the upper bits, and the impact of a term in the lower ones. */
export const IMPACT_BITS = 11
export const IMPACT_MASK: number = (1 << IMPACT_BITS) - 1

/** What a hit shows of a tool. */
export interface MatchedTool {
  readonly name: string
  readonly description?: string
}

/** The inverted index of one list. */
export interface ListTerms {
  readonly terms: readonly string[]
  /** Position of the first entry of each term, and the end of all. */
  readonly starts: Uint32Array
  /** For each term: its impact in the whole list, then an entry for each tool that has it. */
  readonly entries: Uint32Array
}

const textsIn = (value: Json | undefined): string[] =>
  [value].flat().filter((text: unknown): text is string => typeof text === 'string')

const fieldsOf = ({ name, title, annotations, tags, description, examples }: Tool) => {
  const titles = textsIn(title ?? (isJsonObject(annotations) ? annotations.title : undefined))
  return [
    { field: TOOL_NAME, text: name },
    { field: TOOL_TAGS, text: [...titles, ...textsIn(tags)].join('\n') },
    { field: TOOL_TEXT, text: [...textsIn(description), ...textsIn(examples)].join('\n') },
  ]
}

/** Arguments often name what a short description leaves out, such as a URL. But many tools of a server have the same ones. */
const ARGUMENTS_WEIGHT = 0.4

const ARGUMENTS_MAX = 64

/** Lists that differ only in the order of fields share their vectors, so the arguments are sorted before they are cut. */
const argumentsOf = ({ inputSchema }: Tool): string => {
  const all = isJsonObject(inputSchema) && isJsonObject(inputSchema.properties) ? inputSchema.properties : {}
  return Object.keys(all)
    .sort()
    .slice(0, ARGUMENTS_MAX)
    .flatMap((name) => [name, ...textsIn(isJsonObject(all[name]) ? all[name].description : undefined)])
    .join('\n')
}

/** Reads only the beginning of each text, which says what a tool is for. */
export const vectorOf = (tool: Tool, vectors: WordVectors): Int8Array => {
  const own = vectors.embed(fieldsOf(tool).map(({ text }) => text.slice(0, STEP_CHARS)))
  const text = argumentsOf(tool)
  if (text === '') return own
  const added = vectors.embed([text.slice(0, STEP_CHARS)])
  return unitVector(new Float64Array(own).map((value, at) => value + ARGUMENTS_WEIGHT * (added[at] as number)))
}

/** Copies the description, because a part of a text keeps the whole in memory. */
export const shownOf = ({ name, description }: Tool): MatchedTool =>
  description ? { name, description: copyOf(cutText(description, SHOWN_CHARS_MAX)) } : { name }

/** Cuts a text between words. */
function* partsOf(text: string): Generator<string> {
  let start = 0
  while (text.length - start > STEP_CHARS) {
    const part = text.slice(start, start + STEP_CHARS)
    const end = Math.max(part.lastIndexOf(' '), part.lastIndexOf('\n'), part.lastIndexOf(','))
    yield end > 0 ? part.slice(0, end) : part
    start += end > 0 ? end : STEP_CHARS - OVERLAP_CHARS
  }
  if (start < text.length) yield text.slice(start)
}

/** Returns the weighted occurrences of each word of a tool. */
function* occurrencesIn(tool: Tool): Generator<void, Map<string, number>> {
  const occurrences = new Map<string, number>()
  for (const { field, text } of fieldsOf(tool)) {
    const words: string[] = []
    for (const part of partsOf(text)) {
      eachWord([part], (word) => words.push(word))
      yield
    }
    const weight = occurrenceWeight(field, words.length)
    for (const [i, word] of words.entries()) {
      occurrences.set(word, (occurrences.get(word) ?? 0) + weight)
      if (i % STEP_TERMS === STEP_TERMS - 1) yield
    }
  }
  return occurrences
}

export function* readTerms(tools: readonly Tool[]): Generator<void, ListTerms> {
  /** By term: its occurrences in all tools, then its entries. */
  const byTerm = new Map<string, [number, ...number[]]>()
  let length = 0
  const add = (term: string, occurrences: number, entry: number): void => {
    const known = byTerm.get(term)
    length += known === undefined ? 2 : 1
    if (known === undefined) byTerm.set(term, [occurrences, entry])
    else {
      known[0] += occurrences
      known.push(entry)
    }
  }
  for (const [number, tool] of tools.entries()) {
    let count = 0
    for (const [word, occurrences] of yield* occurrencesIn(tool)) {
      add(word, occurrences, (number << IMPACT_BITS) | impactOf(occurrences))
      if (++count % STEP_TERMS === 0) yield
    }
    // The weight of a whole name includes its impact.
    for (const term of nameTerms(tool.name)) add(term, 0, (number << IMPACT_BITS) | 1)
  }
  const terms: string[] = []
  const starts = new Uint32Array(byTerm.size + 1)
  const entries = new Uint32Array(length)
  for (const [term, own] of byTerm) {
    const start = starts[terms.length] as number
    own[0] = listImpactOf(own[0], tools.length)
    entries.set(own, start)
    starts[terms.push(copyOf(term))] = start + own.length
    if (terms.length % STEP_TERMS === 0) yield
  }
  return { terms, starts, entries }
}
