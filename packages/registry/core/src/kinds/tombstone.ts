import { type EntityId, isDeveloperId, isServiceId, type Tombstone } from '@rollcall/protocol'
import type { TransitionKind } from '../api/index.ts'
import type { EntryRules } from './entry-rules.ts'

export const tombstoneRules: EntryRules<Tombstone> = {
  isEnd: true,
  standing: ({ form, endsAtMs: timeMs }) => ({ form, timeMs }),
  newestOperationMs: ({ deregisteredAtMs }) => deregisteredAtMs,
  shown: () => 'tombstone',
  event: ({ id }) => endEventOf(id),
  labels: () => ({}),
  developer: () => undefined,
  claims: () => [],
}

/** Returns the event to report when the entry with this id ends. */
export const endEventOf = (id: EntityId): TransitionKind => {
  if (isServiceId(id)) return 'service_removed'
  return isDeveloperId(id) ? 'developer_deregistered' : 'deregistered'
}
