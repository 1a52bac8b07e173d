/**
 * Finds entities for a caller. The gateway implements it for this registry, and the module `links` wraps that to reach further.
 * Routes ask the result, and so need not know whether a node has links.
 */
import type { LinksReport } from '@rollcall/answers'
import type { EntityView, FullName, Principal, SearchAnswer, SearchAnswerHit } from '@rollcall/core'
import type { HttpContext } from '@rollcall/http'
import type { EntityId, NodeId, Result, SearchRequest } from '@rollcall/protocol'

export interface Finder {
  /** Returns one page of a search. A federated one also covers the links that the caller may use. */
  search(asker: Asker, input: SearchInput, isFederated?: boolean): Promise<Result<LinkedAnswer>>
  /** Searches this registry, by default for the entities to which callers are sent, until `limit` of them pass `accepts`. */
  routes(asker: Asker, request: RoutesRequest, accepts?: (entity: EntityView) => boolean): Promise<Result<FoundRoutes>>
  /** Looks for an entity at this node, then at its peers, and then in the links if `where` says so. */
  entity(asker: Asker, id: EntityId, where?: Where): Promise<Result<Located>>
  /** Returns the entity whose turn it is to answer for a name, or an inactive one if none runs. */
  named(name: FullName): Result<EntityView>
  /** Returns true if a federated search of this caller would reach another registry. */
  hasLinks(asker: Asker): boolean
}

/** The call of a route has these members. */
export interface Asker {
  readonly context: Pick<HttpContext, 'limits' | 'metrics' | 'isStopping'>
  readonly request: { readonly principal: Principal; readonly callerAddress: string }
}

export type SearchInput =
  /** Lookup by entity id, with any status. */
  | { readonly kind: 'id'; readonly id: EntityId; readonly offset: number }
  /** Lookup by fully qualified name, with any status. */
  | { readonly kind: 'name'; readonly handle: string; readonly name: string; readonly offset: number }
  /** Invalid name, which matches no entity. */
  | { readonly kind: 'nothing'; readonly offset: number }
  | { readonly kind: 'search'; readonly request: SearchRequest }

export type RoutesRequest = Pick<SearchRequest, 'text' | 'limit'> & Partial<SearchRequest>

export interface FoundRoutes {
  readonly hits: readonly FoundHit[]
  /** Number of matches, including those that `accepts` rejects. */
  readonly total: number
  /** True if nothing fits the text well, whatever `accepts` says. */
  readonly weak: boolean
  /** True if the node has not yet indexed all tools. */
  readonly partial: boolean
  /** Cursor of the next page, or undefined at the end. */
  readonly next?: string | undefined
}

export interface Where {
  readonly consistency?: 'local' | 'fresh'
  /** Also looks in the links. `if_shown`: only if a search recently showed the entity to the address of the caller. */
  readonly federated?: boolean | 'if_shown'
  /** Looks only in the link with this name, unless it is empty. */
  readonly registry?: string
}

/** The linked registry that holds an entity. */
export interface Origin {
  readonly name: string
  readonly url: string
  readonly nodeId: NodeId
  readonly ttlSeconds: number
}

export interface FoundHit extends SearchAnswerHit {
  /** Absent for an entity of this registry. */
  readonly origin?: Origin
  /** Other links that returned the entity. */
  readonly alsoIn?: readonly string[]
}

export interface LinkedAnswer extends SearchAnswer {
  readonly hits: readonly FoundHit[]
  /** Absent if the search used no links. */
  readonly links?: LinksReport
  /** The part of `totalFound` that is in this registry. Absent like `links`. */
  readonly localFound?: number
}

export interface Located {
  readonly entity: EntityView
  /** Absent for an entity of this registry. */
  readonly origin?: Origin | undefined
}

/** Returns the links whose results may be missing. */
export const unansweredIn = (report: LinksReport | undefined): string[] =>
  report === undefined ? [] : [...report.late, ...report.failed.map(({ name }) => name)]
