/** Describes an approval for the audit log. It names each definition, with the version under which `rollcall tools --hash` shows it. */
import { textsOf } from '@rollcall/access'
import { APPROVED_HASH_CHARS, type CatalogService, type Deed, inParts, NO_TOOLS } from '@rollcall/core'
import { toolsHashOf } from '@rollcall/protocol'
import type { Waiting } from './approvals.ts'

const versionOf = ({ entity }: Waiting): string =>
  (toolsHashOf(entity.record.profile) ?? NO_TOOLS).slice(0, APPROVED_HASH_CHARS)

/** A version has no summary and no tags, so the record quotes them. It has no skills either. */
const nameOf = ({ kind, name, entity, own, fingerprint }: Waiting): string => {
  if (kind === 'skill') return `${name} (${fingerprint})`
  if (own) return `${name} (as a caller sees it: ${fingerprint.slice(0, APPROVED_HASH_CHARS)})`
  return kind === 'summary' || kind === 'tags' ? `${kind} ${JSON.stringify(textsOf(entity)[kind])}` : name || kind
}

export const deedsOfApproval = (
  { id, developerId, name }: CatalogService,
  approved: readonly Waiting[],
): readonly Deed[] =>
  [...new Set(approved.map(versionOf))]
    .flatMap((version) =>
      inParts(approved.filter((one) => versionOf(one) === version).map(nameOf), `version ${version}: `),
    )
    .map((detail) => ({ action: 'approve', subject: id, team: developerId, name, detail }))
