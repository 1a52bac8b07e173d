/** The terms of a search that can be looked up in the bloom filter of another registry (X4). */
import { parseServiceId, type SearchRequest } from '@rollcall/protocol'
import { filterOf } from '../query/planner.ts'
import { readQueryText } from '../query/query-text.ts'
import { stem } from '../text/stem.ts'
import { toolTerm } from '../text/terms.ts'

export interface WantedTerms {
  /** A registry has no match unless it has a term of each clause. */
  readonly clauses: readonly (readonly string[])[]
  /** Words of the text. They exclude no registry, because entities are also found by meaning. */
  readonly words: readonly string[]
}

/** Handles and the names of services give no clause, because each registry resolves them for itself. */
export const wantedTerms = ({ developerHandle: _, service = '', ...request }: SearchRequest): WantedTerms => {
  const text = readQueryText(request.text)
  const serviceId = parseServiceId(service) ?? parseServiceId(request.text)
  const { clauses, tool } = filterOf(serviceId === undefined ? request : { ...request, serviceId }, true)
  return {
    clauses: [
      ...clauses,
      ...(tool === undefined ? [] : [tool.map(toolTerm)]),
      ...(text.kind === 'id' ? [[text.id]] : []),
    ],
    words: text.kind === 'words' ? text.words.map(stem) : [],
  }
}
