/** LRU cache of agent cards, bounded in bytes. */

import type { EntityId } from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'
import type { CardSignature } from './verify-card.ts'

export interface CachedCard {
  /** Card as received. The parsed object is not cached, because it can use twenty times the memory. */
  readonly text: string
  readonly signature: CardSignature
  /** A2A clients can read it. Older Zynd agents serve cards of another form. */
  readonly isA2a: boolean
  /** Examples of requests to the agent. */
  readonly examples: readonly string[]
  /** The entity_url from which the card was fetched. */
  readonly entityUrl: string
  /** Time of the latest operation of the entity at the fetch. */
  readonly updatedAtMs: number
  /** Time after the fetch for which it is fresh. */
  readonly maxAgeSeconds: number
  /** Monotonic time of the fetch, milliseconds. */
  readonly fetchedMs: number
}

/** Returns the maximum memory of an entry: two bytes per character and less than a thousand for the rest. */
const bytesOf = ({ text, examples }: CachedCard): number => 2 * (text.length + examples.join('').length) + 1_000

/** Creates a cache that holds cards of at most `bytesMax` bytes in total. */
export const createCardCache = (bytesMax: number): CardCache => new LruMap(bytesMax, { sizeOf: bytesOf })

export type CardCache = LruMap<EntityId, CachedCard>
