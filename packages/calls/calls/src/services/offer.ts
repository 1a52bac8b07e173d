/** What the record of one instance offers. Lists ask for thousands, and the id of a tunnel is a hash, so it is kept by record. */
import type { EntityView } from '@rollcall/core'
import { type Callable, callTunnelId, type EntityId, type EntityRecord } from '@rollcall/protocol'

export interface Offer {
  readonly callable: Callable
  /** Through which its calls go. */
  readonly tunnel: EntityId
  /** It may count tools that only the user interface of a server calls. */
  readonly toolCount: number
}

const offers = new WeakMap<EntityRecord, Offer>()

/** Does not ask whether its team is a managed one; `isOffered` does. */
export const offerOf = ({ id, record }: EntityView): Offer | undefined => {
  const known = offers.get(record)
  if (known !== undefined || record.developerId === undefined) return known
  const { callable, watcherProof, tools } = record.profile
  if (callable === undefined) return undefined
  const tunnel = callTunnelId(watcherProof?.entity_id ?? id, record.developerId)
  const offer = {
    callable,
    tunnel,
    toolCount: Math.min(tools?.count ?? 0, callable.tools?.length ?? Number.POSITIVE_INFINITY),
  }
  offers.set(record, offer)
  return offer
}

/** Without an offer, it returns an id that no tunnel has. */
export const tunnelOf = (entity: EntityView): EntityId => offerOf(entity)?.tunnel ?? ('' as EntityId)
