/** Reads the entities of declared and implied services alike. */
import { allOf, type Claimant, firstOf, type RegistryState } from '@rollcall/core'
import { type EntityId, recordIn, type ServiceId } from '@rollcall/protocol'

/** Returns the record of a declared service, or any record of an implied one. */
export const headOf = ({ services }: RegistryState, id: ServiceId): Claimant | undefined => {
  const members = services.get(id) === undefined ? services.implied.get(id) : undefined
  return members === undefined ? services.get(id) : firstOf(members)
}

export const memberIdsOf = ({ services }: RegistryState, head: Claimant | undefined): Iterable<EntityId> => {
  if (head === undefined) return []
  return head.kind === 'service' ? services.instances(head.id) : allOf(services.implied.of(head)).map(({ id }) => id)
}

/** Returns the head of the service of an entity. */
export const headOfEntity = (state: RegistryState, id: EntityId): Claimant | undefined => {
  const record = recordIn(state.entities.get(id)?.entry)
  if (record?.service !== undefined) return state.services.get(record.service.id)
  return state.services.watches.watchers.has(id) ? undefined : record
}
