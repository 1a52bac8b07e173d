/** Full-text search over the entities of the cluster. */
import type {
  EntityId,
  FilterBits,
  Result,
  SearchEvidence,
  SearchRequest,
  SearchStatistics,
  ToolList,
} from '@rollcall/protocol'
import type { EntityView } from './entities.ts'

export interface Search {
  query(request: SearchRequest): Promise<Result<SearchAnswer>>
  /** Ranks the single tools of active entities. */
  tools(request: ToolSearch): Result<ToolMatches>
  /** Yields each entity that has tools, in no order. The reader may pause between two of them. */
  toolLists(): Iterable<EntityWithTools>
  /** Tells operators and the other nodes with which sentence encoder this node searches (F1i). */
  reportModel(model: SearchModel): void
  /** Returns the bloom filter of all entities (F2). `known`: versions that the caller has. */
  filter(known: readonly string[]): Result<FilterVersion>
}

export interface EntityWithTools {
  /** That of its list. */
  readonly hash: string
  readonly isActive: boolean
  readonly document: {
    readonly tools?: ToolList | undefined
    readonly developerId?: string | undefined
    readonly registeredAtMs: number
  }
}

export interface SearchModel {
  readonly name: string
  /** A hash of its files. Empty while it is not loaded. */
  readonly fingerprint: string
  /** Such as `80 of 83 tools encoded`. */
  readonly progress: string
  /** What its operator must know, with the remedy. */
  readonly problem?: string | undefined
}

export interface ToolSearch {
  /** If it is empty, all tools match equally. */
  readonly text: string
  /** Default: all entities. */
  readonly among?: ReadonlySet<EntityId> | undefined
  /** Returns how near the tools of a list are to the text for a sentence encoder, up to 1 and in the order of `toolsByName`. */
  readonly encoded?: ((listHash: string) => ArrayLike<number> | undefined) | undefined
}

export interface ToolMatches {
  /** Best first. Reading few is cheaper than reading all. */
  readonly matches: Iterable<ToolMatch>
  /** No tool fits the text well. */
  readonly isWeak: boolean
  /** The node has not yet indexed all tools. */
  readonly isPartial: boolean
  /** Number of the tools that were ranked without an encoder. */
  readonly unencoded: number
}

export interface ToolMatch {
  readonly name: string
  /** Above 0, comparable within one search. */
  readonly score: number
  /** Entities of any service that have the tool with this score, in no order. Tools of one list share the array. */
  readonly entityIds: readonly EntityId[]
}

/** The bytes are valid until the next call. */
export interface FilterVersion extends FilterBits {
  readonly version: string
  /** Present if the changes since a known version were kept: the positions of the bytes that may differ. */
  readonly changes?: { readonly since: string; readonly positions: readonly number[] }
}

export interface SearchAnswer {
  readonly hits: readonly SearchAnswerHit[]
  readonly totalFound: number
  /** Inactive entities that match, counted where no active one does and only those were searched. */
  readonly inactiveFound?: number
  /** Present if no entity that passes the filters fits the text well. The hits are only the nearest ones. */
  readonly weak?: true
  /** Present if matches may be missing, because the node has not yet indexed all tools. */
  readonly partial?: true
  readonly nextCursor: string | undefined
  /** Present if the request is comparable. */
  readonly statistics?: SearchStatistics | undefined
  readonly asOfMs: number
}

export interface SearchAnswerHit {
  readonly entity: EntityView
  /** If the hit stands for a service: all its matching instances, in no order. `entity` is the best of them. */
  readonly instances?: readonly EntityId[] | undefined
  readonly score: number
  /** Present if the request is comparable. */
  readonly evidence?: SearchEvidence | undefined
  /** Returns the cursor of the page that begins after this hit. Present in results of `query`. */
  readonly cursor?: () => string
  /** Finds the words of the entity, as written, that match the text. */
  readonly matched?: () => readonly string[]
  /** Finds the few tools of the entity that fit the text best, best first. Descriptions are shortened. */
  readonly matchedTools?: () => readonly { readonly name: string; readonly description?: string }[]
  readonly breakdown: Readonly<Record<string, number>>
}
