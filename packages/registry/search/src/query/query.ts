import type { EntityId, SearchEvidence, SearchRequest, SearchStatistics, ServiceId } from '@rollcall/protocol'
import type { CreatedMs } from '../ranking/services.ts'
import type { MatchedTool } from '../storage/tool-reading.ts'

export interface SearchQuery extends Omit<SearchRequest, 'service'> {
  /** Matches the instances of this service. */
  readonly serviceId?: ServiceId
  /** Gives services their age if they are grouped. Default: that of the best instance. */
  readonly serviceCreatedMs?: CreatedMs
  /** Time of the search, milliseconds since 1970. Only its day counts. */
  readonly nowMs: number
}

export interface SearchHit {
  readonly id: EntityId
  /** If the hit stands for a service: all its matching instances, in no order. */
  readonly instances: readonly EntityId[] | undefined
  /** Returns the cursor of the page that begins after this hit. */
  readonly cursor: () => string
  /** Finds the words of name, tags and summary, as written, that match the text. Many answers do not show them. */
  readonly matched: () => readonly string[]
  /** Finds the few tools that fit the text best, best first. */
  readonly matchedTools: () => readonly MatchedTool[]
  /** Present if the query is comparable. */
  readonly evidence: SearchEvidence | undefined
  /** 0 to 1, comparable within one query. 0 when browsing. */
  readonly score: number
  readonly breakdown: {
    /** Equal to the score: words and meaning decide, weighed by the standing of the record. */
    readonly text_relevance: number
    /** Cosine of the meanings of query and document; 0 if they are unlike, or nothing was compared. */
    readonly semantic_similarity: number
    /** 1 for the most recently active entity of the index, 0.5 for one active a day before it. Does not rank. */
    readonly freshness: number
    /** 1 if active, else 0. Does not rank. */
    readonly availability: number
  }
}

/** Reason why a query was rejected. Its page is empty. */
export type SearchProblem =
  /** Not a cursor of this text and these skills. */
  | 'cursor_invalid'
  /** `offset + limit` is beyond `PAGE_DEPTH_MAX`; follow the cursor instead. */
  | 'page_too_deep'

export interface SearchResult {
  readonly hits: readonly SearchHit[]
  /** Exact number of matches on all pages. */
  readonly totalFound: number
  /** Present if there are more hits. Safe in URLs. */
  readonly nextCursor?: string
  /** Present if no document that passes the filters fits the text well. */
  readonly weak?: true
  /** Present if the query is comparable. */
  readonly statistics?: SearchStatistics
  readonly problem?: SearchProblem
}
