/** Public judged sets, which are not part of this repository. Each is a folder with `documents.jsonl` and `queries.jsonl`. */
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { compareText, type EntityId, hashOfTools, type Tool } from '@rollcall/protocol'
import { SearchIndex, type SearchResult } from '@rollcall/search'

const linesOf = <T>(path: string): T[] =>
  readFileSync(path, 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as T)

export interface PublicDocument {
  readonly id: string
  readonly name: string
  readonly description: string
  readonly category?: string
  readonly tools?: readonly Tool[]
}

export interface PublicQuery {
  /** `none` if no document serves it. */
  readonly kind: string
  readonly text: string
  readonly relevant: readonly string[]
}

export interface PublicSet {
  readonly name: string
  readonly documents: readonly PublicDocument[]
  readonly queries: readonly PublicQuery[]
}

export const readSet = (folder: string, name: string): PublicSet => ({
  name,
  documents: linesOf(join(folder, name, 'documents.jsonl')),
  queries: linesOf(join(folder, name, 'queries.jsonl')),
})

/** The set of everyday tools has `servers.jsonl` with whole definitions, and its queries name single tools. */
export const readEveryday = (folder: string): PublicSet => ({
  name: 'everyday',
  documents: linesOf<PublicDocument>(join(folder, 'servers.jsonl')).map((one) => ({
    ...one,
    id: one.name,
    description: '',
  })),
  queries: linesOf<PublicQuery>(join(folder, 'queries.jsonl')).map((one) => ({ ...one, kind: 'step' })),
})

const hashOf = (text: string): string => createHash('sha256').update(text).digest('hex')

export const entityIdFor = (id: string): EntityId => `zns:${hashOf(id).slice(0, 32)}` as EntityId

/** A text is in the same half in every set. */
export const isHeldOut = ({ text }: PublicQuery): boolean => hashOf(text) >= '8'

export const shuffled = (documents: readonly PublicDocument[], seed: number): PublicDocument[] =>
  documents
    .map((document) => ({ document, order: hashOf(`${seed} ${document.id}`) }))
    .sort((a, b) => compareText(a.order, b.order))
    .map(({ document }) => document)

/** Makes each function a tool of a server of ten, whose name says nothing. */
export const packed = (functions: readonly PublicDocument[], seed: number): PublicDocument[] => {
  const tools = shuffled(functions, seed).map(({ name, description }) => ({ name, description }))
  return Array.from({ length: Math.ceil(tools.length / 10) }, (_, at) => ({
    id: `s${at}`,
    name: `s${at}`,
    description: '',
    tools: tools.slice(10 * at, 10 * at + 10),
  }))
}

export const indexOf = (documents: readonly PublicDocument[], vectors: Uint8Array): SearchIndex => {
  const index = new SearchIndex(vectors)
  for (const { id, name, description: summary, category = 'general', tools = [] } of documents) {
    const list = { text: JSON.stringify(tools), count: tools.length, hash: hashOfTools(tools) }
    const texts = { name, summary, category, tags: [], capabilityWords: [], tools: list.count > 0 ? list : undefined }
    index.put({ id: entityIdFor(id), type: 'agent', status: 'active', registeredAtMs: 0, lastActiveMs: 0, ...texts })
  }
  while (index.readTools());
  return index
}

export const searchIn = (index: SearchIndex, text: string): SearchResult =>
  index.search({ text, status: 'active', limit: 5, offset: 0, nowMs: 0 })
