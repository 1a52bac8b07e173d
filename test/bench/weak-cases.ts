/** Registries of several sizes, with queries that they can answer and queries that they cannot. */
import { type PublicDocument, type PublicQuery, type PublicSet, shuffled } from './public-sets.ts'

export interface WeakCase {
  readonly documents: readonly PublicDocument[]
  readonly queries: Readonly<Record<string, readonly PublicQuery[]>>
}

const ENGLISH = ['request', 'task', 'step', 'blurb']
const SAMPLES = 4
/** About the servers of one editor, and their tools. */
const SAMPLE_SERVERS = 6
const SAMPLE_FUNCTIONS = 40

export const hasTools = ({ tools = [] }: PublicDocument): boolean => tools.length > 0

export const isEnglish = ({ kind }: PublicQuery): boolean => ENGLISH.includes(kind)

const english = ({ queries }: PublicSet): PublicQuery[] => queries.filter(isEnglish)

/** `others`: sets whose queries count as unanswerable here. `unserved`: queries for which no set has a document. */
export const weakCases = (
  set: PublicSet,
  others: readonly PublicSet[],
  unserved: readonly PublicQuery[],
): WeakCase[] => {
  const answerableIn = (documents: readonly PublicDocument[]): PublicQuery[] => {
    const ids = new Set(documents.map(({ id }) => id))
    return english(set).filter(({ relevant }) => relevant.some((id) => ids.has(id)))
  }
  const whole = {
    documents: set.documents,
    queries: { answerable: answerableIn(set.documents), unserved, foreign: others.flatMap(english) },
  }
  const size = set.documents.some(hasTools) ? SAMPLE_SERVERS : SAMPLE_FUNCTIONS
  const samples = Array.from({ length: others.length === 0 ? 0 : SAMPLES }, (_, at) => {
    const documents = shuffled(set.documents, 0).slice(at * size, (at + 1) * size)
    const answerable = answerableIn(documents)
    const removed = english(set).filter((query) => !answerable.includes(query))
    return { documents, queries: { 'small, answerable': answerable, 'small, answer removed': removed } }
  })
  return [whole, ...samples]
}
