import { isDeveloperId, type Tombstone } from '@rollcall/protocol'
import type { EntryRules } from './entry-rules.ts'

export const tombstoneRules: EntryRules<Tombstone> = {
  isEnd: true,
  standing: ({ form, endsAtMs: timeMs }) => ({ form, timeMs }),
  newestOperationMs: ({ deregisteredAtMs }) => deregisteredAtMs,
  shown: () => 'tombstone',
  event: ({ id }) => (isDeveloperId(id) ? 'developer_deregistered' : 'deregistered'),
  labels: () => ({}),
  developer: () => undefined,
  claims: () => [],
}
