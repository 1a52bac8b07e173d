/** Recall of the search for tools, and the share of weak answers. Both are measured in the index alone. */
import { readFileSync } from 'node:fs'
import type { Figure } from './bench.ts'
import { entityIdFor, indexOf, isHeldOut, type PublicQuery, type PublicSet, packed, searchIn } from './public-sets.ts'
import { hasTools, weakCases } from './weak-cases.ts'

const SEEDS = [1, 2, 3]

const mean = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0) / values.length

export const recallFigures = ({ name, documents, queries }: PublicSet, vectors: Uint8Array): Figure[] => {
  const recall = (find: (text: string) => readonly unknown[]): number =>
    mean(
      queries
        .filter(({ relevant }) => relevant.length > 0)
        .map(({ text, relevant }) => {
          const found = find(text)
          return mean(relevant.map((id) => Number(found.includes(entityIdFor(id)))))
        }),
    )
  const single = indexOf(documents, vectors)
  const ofEntities = recall((text) => searchIn(single, text).hits.map(({ id }) => id))
  const ids = new Map(documents.map((one) => [one.name, entityIdFor(one.id)]))
  const ofTools = Math.min(
    ...SEEDS.map((seed) => {
      const index = indexOf(packed(documents, seed), vectors)
      return recall((text) => [...index.searchTools({ text }).matches].slice(0, 5).map((tool) => ids.get(tool.name)))
    }),
  )
  return [
    { what: `${name}: recall@5, one entity per function`, value: 100 * ofEntities, unit: '%' },
    { what: `${name}: recall@5, servers of ten`, value: 100 * ofTools, unit: '%' },
    { what: `${name}: ratio`, value: (100 * ofTools) / ofEntities, unit: '%', goal: { is: 'at least', value: 95 } },
  ]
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
export function* weakAnswers(sets: readonly PublicSet[], catalog: PublicSet, vectors: Uint8Array) {
  for (const set of [...sets, catalog]) {
    const others = set === catalog ? [] : sets.filter((other) => other !== set)
    const servers = set.documents.filter(hasTools)
    for (const ofTools of [false, true]) {
      const searched = ofTools && servers.length > 0 ? { ...set, documents: servers } : set
      for (const { documents, queries } of weakCases(searched, others, unservedQueries(set))) {
        const index = indexOf(ofTools && servers.length === 0 ? packed(documents, 1) : documents, vectors)
        const isWeak = ({ text }: PublicQuery): boolean =>
          ofTools ? index.searchTools({ text }).isWeak : searchIn(index, text).weak === true
        for (const [kind, all] of Object.entries(queries))
          for (const query of all) yield { set, of: ofTools ? 'tools' : 'entities', kind, query, isWeak: isWeak(query) }
      }
    }
  }
}

export const weakFigures = (answers: ReturnType<typeof weakAnswers>): Figure[] => {
  const groups = new Map<string, number[]>()
  for (const { of, kind, query, isWeak } of answers) {
    const what = `weak ${of}, ${kind}, ${isHeldOut(query) ? 'held out' : 'fitted'}`
    const marks = groups.get(what) ?? []
    marks.push(Number(isWeak))
    groups.set(what, marks)
  }
  return [...groups]
    .sort()
    .map(([what, marks]) => ({ what: `${what} (${marks.length})`, value: 100 * mean(marks), unit: '%' }))
}
