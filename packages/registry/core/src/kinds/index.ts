import { type DeveloperId, type Entry, type EntryKind, type EntryOf, entryBytes } from '@rollcall/protocol'
import type { Claim } from '../names/claims.ts'
import { developerRules } from './developer.ts'
import type { EntryRules } from './entry-rules.ts'
import { recordRules } from './record.ts'
import { serviceRules } from './service.ts'
import { tombstoneRules } from './tombstone.ts'

/** All kinds of entries. The compiler reports a missing one. */
const RULES: { readonly [K in EntryKind]: EntryRules<EntryOf<K>> } = {
  record: recordRules,
  developer: developerRules,
  service: serviceRules,
  tombstone: tombstoneRules,
}

export const rulesOf = <K extends EntryKind>({ kind }: { readonly kind: K }): EntryRules<EntryOf<K>> => RULES[kind]

/** Returns the time of the latest operation of an entry. */
export const newestOperationMs = (entry: Entry): number => rulesOf(entry).newestOperationMs(entry)

/** Returns the developer to whom a live entity or service belongs. */
export const developerOf = (entry: Entry): DeveloperId | undefined => rulesOf(entry).developer(entry)

export const claimsOf = (entry: Entry | undefined): readonly Claim[] =>
  entry === undefined ? [] : rulesOf(entry).claims(entry)

const UNIT_BYTES = 4 * 1024

/** Returns the capacity units used by an entry: one, and one more for each 4 KiB of signed text (B3). */
export const unitsOf = (entry: Entry): number => 1 + Math.floor(entryBytes(entry).length / UNIT_BYTES)
