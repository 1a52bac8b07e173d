/** Recall of the search for tools, and the share of weak answers. Both are measured in the index alone. */
import { readFileSync } from 'node:fs'
import type { Figure } from './bench.ts'
import {
  entityIdFor,
  indexOf,
  isHeldOut,
  type PublicDocument,
  type PublicQuery,
  type PublicSet,
  packed,
  searchIn,
  shuffled,
} from './public-sets.ts'
import type { Engine } from './tool-engines.ts'
import { hasTools, isEnglish, weakCases } from './weak-cases.ts'

const mean = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0) / values.length

/** `relevant` has ids of servers, or of tools as `SERVER:TOOL`. A query counts if one of the first five tools is relevant. */
const recallOf = async (
  documents: readonly PublicDocument[],
  queries: readonly PublicQuery[],
  engine: Engine,
): Promise<number> => {
  const search = await engine(documents)
  const servers = new Map(documents.map(({ id }) => [entityIdFor(id), id]))
  const marks: number[] = []
  for (const { text, relevant } of queries) {
    const found: string[][] = []
    for (const { name, entityIds } of (await search(text)).matches)
      if (found.push(...entityIds.map((id) => [`${servers.get(id)}`, `${servers.get(id)}:${name}`])) >= 5) break
    marks.push(
      Number(
        found
          .slice(0, 5)
          .flat()
          .some((id) => relevant.includes(id)),
      ),
    )
  }
  return 100 * mean(marks)
}

/** The functions of a set without servers are dealt to servers of ten. Only queries that a tool can answer count. */
export const recallFigures = async ({ name, documents, queries }: PublicSet, engine: Engine): Promise<Figure[]> => {
  const isOfServers = documents.some(hasTools)
  const servers = isOfServers ? documents : packed(documents, 1)
  const toolIds = new Map(
    servers.flatMap(({ id, tools = [] }) => tools.map((tool) => [tool.name, `${id}:${tool.name}`])),
  )
  const ids = new Map(documents.map((one) => [one.id, isOfServers ? hasTools(one) && one.id : toolIds.get(one.name)]))
  const answerable = queries
    .map((query) => ({ ...query, relevant: query.relevant.flatMap((id) => (ids.get(id) ?? id) || []) }))
    .filter(({ relevant }) => relevant.length > 0)
  const figures: Figure[] = []
  for (const [language, some] of Object.entries({
    English: answerable.filter(isEnglish),
    translated: answerable.filter((query) => !isEnglish(query)),
  }))
    if (some.length > 0)
      figures.push({
        what: `${name}, ${some.length} ${language} queries: recall@5`,
        value: await recallOf(servers, some, engine),
        unit: '%',
      })
  return figures
}

/** Callers also name the service and the tool that they want, which a greater weight of meaning must not harm. */
export const namedFigure = async ({ name, documents }: PublicSet, engine: Engine): Promise<Figure> => {
  const queries = shuffled(documents.filter(hasTools), 1)
    .slice(0, 200)
    .map(({ id, name: server, tools = [] }) => ({
      kind: 'step',
      text: `${server.split('/').at(-1)} ${tools[0]?.name}`.replace(/[_-]/g, ' ').replace(/\b(?:mcp|server)\b/gi, ''),
      relevant: [`${id}:${tools[0]?.name}`],
    }))
  return {
    what: `${name}, names of a server and its tool: recall@5`,
    value: await recallOf(documents, queries, engine),
    unit: '%',
  }
}

/** A language model wrote those in the file. */
const unservedQueries = ({ queries }: PublicSet): PublicQuery[] => [
  ...queries.filter(({ kind }) => kind === 'none'),
  ...readFileSync(new URL('unserved-queries.txt', import.meta.url), 'utf8')
    .trim()
    .split('\n')
    .map((text) => ({ kind: 'none', text, relevant: [] })),
]

/** The catalog gets no queries of other sets, because it has a server for most of them. */
export async function* weakAnswers(
  sets: readonly PublicSet[],
  catalog: PublicSet,
  engine: Engine,
  vectors: Uint8Array,
) {
  for (const set of [...sets, catalog]) {
    const others = set === catalog ? [] : sets.filter((other) => other !== set)
    const servers = set.documents.filter(hasTools)
    for (const ofTools of [false, true]) {
      const searched = ofTools && servers.length > 0 ? { ...set, documents: servers } : set
      for (const { documents, queries } of weakCases(searched, others, unservedQueries(set))) {
        const search = ofTools
          ? await engine(servers.length === 0 ? packed(documents, 1) : documents)
          : indexOf(documents, vectors)
        const isWeak = async ({ text }: PublicQuery): Promise<boolean> =>
          typeof search === 'function' ? (await search(text)).isWeak : searchIn(search, text).weak === true
        for (const [kind, all] of Object.entries(queries))
          for (const query of all)
            yield { set, of: ofTools ? 'tools' : 'entities', kind, query, isWeak: await isWeak(query) }
      }
    }
  }
}

export const weakFigures = async (answers: ReturnType<typeof weakAnswers>): Promise<Figure[]> => {
  const groups = new Map<string, number[]>()
  for await (const { of, kind, query, isWeak } of answers) {
    const what = `weak ${of}, ${kind}, ${isHeldOut(query) ? 'held out' : 'fitted'}`
    const marks = groups.get(what) ?? []
    marks.push(Number(isWeak))
    groups.set(what, marks)
  }
  return [...groups]
    .sort()
    .map(([what, marks]) => ({ what: `${what} (${marks.length})`, value: 100 * mean(marks), unit: '%' }))
}
