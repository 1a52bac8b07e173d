/** The protocols that an entity speaks. */

import type { EntityView } from '@rollcall/core'
import { A2A_CARD_PATH, declaredProtocols } from '@rollcall/protocol'
import type { Cards } from '../cards/cards.ts'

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
