/** Search of linked registries for the MCP tools. */
import type { EntityView, SearchAnswerHit } from '@rollcall/core'
import { type GatewayContext, type LinkCaller, type Located, unansweredIn } from '@rollcall/gateway'
import { mapResult } from '@rollcall/http'
import type { Result, SearchRequest } from '@rollcall/protocol'

/** Hits that are read for a filter that the registries cannot apply. */
const READ_MAX = 100

interface Found {
  readonly hits: readonly (SearchAnswerHit & Located)[]
  readonly total: number
  readonly weak: boolean
  readonly partial?: boolean
  /** Members for the result of the tool. */
  readonly report?: object
}

export const findWithLinks = async (
  context: GatewayContext,
  caller: LinkCaller,
  request: Omit<SearchRequest, 'offset'>,
  { accepts, isSelective }: { readonly accepts: (entity: EntityView) => boolean; readonly isSelective: boolean },
): Promise<Result<Found>> => {
  context.hourly.searches.add()
  const read = (limit: number) =>
    context.links.search(context, caller, { kind: 'search', request: { ...request, limit, offset: 0 } })
  const found = await read(isSelective ? READ_MAX : request.limit)
  return mapResult(found, ({ hits, totalFound, weak, partial, links }) => ({
    hits: hits.filter(({ entity }) => accepts(entity)).slice(0, request.limit),
    total: totalFound,
    weak: weak === true,
    report: { complete: !partial && unansweredIn(links).length === 0, links },
  }))
}

export const originJson = ({ name }: NonNullable<Located['origin']>) => ({
  registry: name,
  registry_note: 'This agent is in a linked registry. Its status is the word of that registry.',
})
