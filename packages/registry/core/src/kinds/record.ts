import type { EntityRecord } from '@rollcall/protocol'
import { type Claim, fullNameKey, nameKey } from '../names/claims.ts'
import type { EntryRules } from './entry-rules.ts'

export const recordRules: EntryRules<EntityRecord> = {
  isEnd: false,
  standing: ({ form, registeredAtMs: timeMs }) => ({ form, timeMs }),
  newestOperationMs: ({ updatedAtMs }) => updatedAtMs,
  shown: (isActive) => (isActive ? 'active' : 'inactive'),
  event: (_, isNew) => (isNew ? 'registered' : 'updated'),
  labels: ({ name, category }) => ({ name, category }),
  developer: ({ developerId }) => developerId,
  claims: (record) => claimsOf(record),
}

/** Returns the claims on the display name and the full names. Instances, and entities without a developer, have none. */
const claimsOf = (record: EntityRecord): readonly Claim[] => {
  const { developerId: developer, name: text, nameClaimMs, bindings } = record
  if (developer === undefined || record.service !== undefined) return []
  const name: Claim = { kind: 'name', developer, text, timeMs: nameClaimMs, key: nameKey(developer, text) }
  const bound = bindings.map(({ name: text, claimMs: timeMs }): Claim => {
    return { kind: 'full_name', developer, text, timeMs, key: fullNameKey(developer, text) }
  })
  return [name, ...bound]
}
