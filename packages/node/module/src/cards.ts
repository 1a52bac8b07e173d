/** What a node knows of the cards of agents. The module `cards` implements it. */

import type { EntityView } from '@rollcall/core'
import { A2A_CARD_PATH, declaredProtocols, type EntityId, type Result } from '@rollcall/protocol'

export interface Cards {
  /** Number of cached cards. */
  readonly size: number
  /**
   * Returns the card of an entity, from the cache or from its agent. `caller` is the address of the client, for the
   * fair share of fetches. Fails with `card_unavailable`, `card_too_large` or `card_invalid`.
   */
  get(entity: EntityView, caller: string): Promise<Result<CardResult>>
  /** Returns the cards that are cached or arrive within `cards.enrich_timeout_ms`. Later arrivals only fill the cache. */
  many(entities: readonly EntityView[], caller: string): Promise<ReadonlyMap<EntityId, CardResult>>
  /** Returns true if an A2A card of the entity is cached, even if it has expired. */
  hasA2a(entity: EntityView): boolean
  /** Returns examples of requests to the entity, from its cached card. */
  examplesOf(entity: EntityView): readonly string[]
}

export interface CardResult {
  /** Card text as received. */
  readonly text: string
  readonly signature: 'verified' | 'unverified' | 'unsigned'
  readonly ageSeconds: number
  /** Age at which it expires. */
  readonly maxAgeSeconds: number
  /** True for an expired card whose agent cannot be reached or no longer serves a valid card. */
  readonly isStale: boolean
}

/** `api`: described by an OpenAPI document. */
export type EntityProtocol = 'mcp' | 'a2a' | 'api' | 'other'

export type HeldCards = Pick<Cards, 'hasA2a'>

/**
 * Returns the protocols that the entity speaks, the preferred one first. Its owner has signed the protocols and tags of the
 * record, and the URL. Free text does not count. A card counts if this node has fetched it from that URL.
 */
export const protocolsSpokenBy = (entity: EntityView, cards: HeldCards): readonly EntityProtocol[] => {
  const { profile } = entity.record
  const spoken: EntityProtocol[] = [...declaredProtocols(profile)]
  if (!spoken.includes('a2a') && (profile.url.endsWith(A2A_CARD_PATH) || cards.hasA2a(entity))) spoken.push('a2a')
  if (profile.openapiUrl !== undefined) spoken.push('api')
  return spoken
}

/** Returns the preferred protocol, for formats that have room for one. */
export const protocolOf = (entity: EntityView, cards: HeldCards): EntityProtocol =>
  protocolsSpokenBy(entity, cards)[0] ?? 'other'
