import type { DeveloperRecord } from '@rollcall/protocol'
import { handleKey } from '../names/claims.ts'
import type { EntryRules } from './entry-rules.ts'

export const developerRules: EntryRules<DeveloperRecord> = {
  isEnd: false,
  standing: ({ form, registeredAtMs: timeMs }) => ({ form, timeMs }),
  newestOperationMs: ({ updatedAtMs }) => updatedAtMs,
  shown: () => 'developer',
  event: (_, isNew) => (isNew ? 'developer_registered' : 'developer_updated'),
  labels: ({ profile }) => ({ name: profile.name }),
  developer: () => undefined,
  claims: ({ handle }) => {
    if (handle === undefined) return []
    const { text, claimMs: timeMs } = handle
    return [{ kind: 'handle', developer: undefined, text, timeMs, key: handleKey(text) }]
  },
}
