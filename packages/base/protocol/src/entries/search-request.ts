import type { Label } from '../fields/labels.ts'
import type { EntityType } from '../signing/ids.ts'
import type { Status } from './beat.ts'

/** One search. All filters must hold; an absent one lets everything pass. */
export interface SearchRequest {
  /**
   * Words to look for. Empty lists all entities. The id or full name of an entity finds this entity, whatever its status.
   * That of a service finds its instances.
   */
  readonly text: string
  readonly status: Status | 'any'
  /** Matches entities of any of these categories, ignoring case. Empty: no filter. */
  readonly categories?: readonly string[]
  /** Matches entities with any of these tags, ignoring case. Empty: no filter. */
  readonly tags?: readonly string[]
  /** Matches entities with all of these tags, ignoring case. */
  readonly allTags?: readonly string[]
  /** Matches entities of this version (O7). */
  readonly version?: string
  /** Matches entities with all of these labels (O7). */
  readonly labels?: readonly Label[]
  /** Matches the instances of the service with this id, full name or bare name. */
  readonly service?: string
  /** If true, matches only entities that belong to no service. */
  readonly isStandalone?: boolean
  /** With `service`, all matching instances of a service are one hit (F1f). */
  readonly group?: 'service'
  /** Raises the score of entities that have these words in skills, tags or summary; excludes none. */
  readonly skills?: readonly string[]
  readonly type?: EntityType
  /** Matches entities with the same words as name, in this order. */
  readonly name?: string
  /** Matches entities with a tool or skill whose name has the same words, in this order. */
  readonly tool?: string
  readonly developerId?: string
  /** Entities of the developer that holds this handle. */
  readonly developerHandle?: string
  /** Maximum number of hits, 0 or more. */
  readonly limit: number
  /** Hits to skip, counted from the start or, with a cursor, from the cursor. */
  readonly offset: number
  /** `nextCursor` of an earlier page of the same text and skills. */
  readonly cursor?: string
  /** If true, the answer has the numbers by which its hits can be compared with those of another registry (X5). */
  readonly isComparable?: boolean
}

/** What the scores of one search depend on. The numbers of several registries add up to those of all their entities. */
export interface SearchStatistics {
  /** Number of texts among which words are counted. */
  readonly texts: number
  /** Words and skills of the search that some text has. Those that were looked up come first. */
  readonly words: readonly WordCount[]
  /** Greatest similarity of an entity that passes the filters. Absent if nothing was compared by meaning. */
  readonly nearest?: number | undefined
  /** True if the text is the id or name of a service. The hits are then its instances, and no words were looked up. */
  readonly isNamed?: boolean
}

export interface WordCount {
  readonly word: string
  /** Number of texts. */
  readonly count: number
  /** False if the word was completed, split or corrected. */
  readonly isExact: boolean
}

/** How well one entity matches, independent of the other entities. */
export interface SearchEvidence {
  /** By position in the `words` of the statistics. Missing numbers are 0. */
  readonly impacts: readonly number[]
  readonly similarity: number
}

/** A bloom filter as registries exchange it (X1). */
export interface FilterBits {
  readonly bitCount: number
  readonly hashCount: number
  /** Eight bits each, the lowest first. */
  readonly bytes: Uint8Array
}
