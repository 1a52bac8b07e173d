import type { ServiceRecord } from '@rollcall/protocol'
import { fullNameKey } from '../names/claims.ts'
import type { EntryRules } from './entry-rules.ts'

export const serviceRules: EntryRules<ServiceRecord> = {
  isEnd: false,
  standing: ({ form, registeredAtMs: timeMs }) => ({ form, timeMs }),
  newestOperationMs: ({ updatedAtMs }) => updatedAtMs,
  shown: () => 'service',
  event: (_, isNew) => (isNew ? 'service_created' : 'service_updated'),
  labels: ({ name, developerId }) => ({ name, developerId }),
  developer: ({ developerId }) => developerId,
  // The earliest possible time, because the entities of a developer yield a full name to its service (O5).
  claims: ({ developerId: developer, name: text }) => [
    { kind: 'full_name', developer, text, timeMs: 0, key: fullNameKey(developer, text) },
  ],
}
