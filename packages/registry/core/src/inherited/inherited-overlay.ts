/** Shows an entry with the inherited state of its registration. Its bytes and times stay, because they are replicated. */
import {
  type Binding,
  type DeveloperRecord,
  developerFieldsSet,
  type EntityRecord,
  type Entry,
  formatOf,
  type Json,
  type Profile,
  parseSignature,
  type TimedOperation,
  timedOperations,
  withoutCredentials,
} from '@rollcall/protocol'
import type { InheritedBinding, Overlay } from './inherited-row.ts'

export const withOverlay = (entry: Entry, overlay: Overlay): Entry => {
  if (entry.kind === 'tombstone' || entry.kind === 'service') return entry
  const operations = timedOperations(formatOf(entry).operations(entry))
  const later = operations.ok ? operations.value.filter(({ timeMs }) => timeMs > overlay.updatedAtMs) : []
  return entry.kind === 'record' ? overlaidRecord(entry, overlay, later) : overlaidDeveloper(entry, overlay, later)
}

const optional = (value: Json): Json | undefined => (value === null || value === '' ? undefined : value)
const optionalUrl = (value: Json): Json | undefined =>
  optional(typeof value === 'string' ? withoutCredentials(value) : value)
const jsonText = (value: Json): string | undefined =>
  optional(value) === undefined ? undefined : JSON.stringify(value)

/** Members of a profile by the fields of format 1. They are not validated again, because the limits have changed. */
const MEMBERS: Readonly<Record<string, readonly [member: keyof Profile, read: (value: Json) => Json | undefined]>> = {
  name: ['name', String],
  entity_url: ['url', (value) => withoutCredentials(String(value))],
  category: ['category', String],
  tags: ['tags', (value) => value ?? []],
  summary: ['summary', String],
  service_endpoint: ['serviceEndpoint', optionalUrl],
  openapi_url: ['openapiUrl', optionalUrl],
  entity_pricing: ['pricing', jsonText],
  capability_summary: ['capabilitySummary', jsonText],
  entity_name: ['entityName', optional],
  version: ['version', optional],
}

/** Profile fields of format 1. */
export const INHERITED_FIELDS: readonly string[] = Object.keys(MEMBERS)

const overlaidRecord = (record: EntityRecord, overlay: Overlay, later: readonly TimedOperation[]): EntityRecord => {
  const updates = later.filter(({ operation }) => operation.kind === 'update').map(({ body }) => body)
  const members: Record<string, unknown> = { ...record.profile }
  for (const [field, [member, read]] of Object.entries(MEMBERS)) {
    const value = overlay.fields[field]
    if (value === undefined || updates.some((body) => body[field] !== undefined)) continue
    members[member] = read(value)
    if (members[member] === undefined) delete members[member]
  }
  const profile = members as unknown as Profile
  const { claim } = overlay
  return {
    ...record,
    publicKey: record.publicKey,
    bytes: record.bytes,
    profile,
    name: profile.name,
    category: profile.category,
    nameClaimMs: claim?.text === profile.name ? claim.claimMs : record.nameClaimMs,
    bindings: overlaidBindings(record.bindings, overlay, later),
  }
}

/** Format 1 gave an entity one name. Those that it had replaced stay away until an operation sets them again. */
const overlaidBindings = (
  bindings: readonly Binding[],
  { binding }: Overlay,
  later: readonly TimedOperation[],
): readonly Binding[] => {
  const newer = bindings.filter(({ name }) => later.some(({ body }) => body.entity_name === name))
  if (binding === undefined) return newer
  const isEnded = later.some(({ operation: { kind }, body: { entity_name: name } }) => {
    if (kind === 'release_name') return name === binding.name
    return kind === 'update' && binding.versions.length === 0 && name !== undefined && name !== binding.name
  })
  if (isEnded) return newer
  const inherited = restoredBinding(binding)
  if (newer.every(({ name }) => name !== binding.name)) return [inherited, ...newer]
  return newer.map((one) => {
    if (one.name !== binding.name) return one
    const earlier = inherited.versions.filter(({ version }) => one.versions.every((bound) => bound.version !== version))
    return { ...one, claimMs: binding.claimMs, versions: [...earlier, ...one.versions] }
  })
}

const restoredBinding = (binding: InheritedBinding): Binding => ({
  ...binding,
  versions: binding.versions.map((one) => ({ ...one, signature: parseSignature(one.signature) ?? new Uint8Array() })),
})

const overlaidDeveloper = (
  record: DeveloperRecord,
  { fields, claim }: Overlay,
  later: readonly TimedOperation[],
): DeveloperRecord => {
  const replaced = new Set(later.flatMap(({ operation, body }) => developerFieldsSet(operation, body)))
  const text = (field: string, current: string): string =>
    replaced.has(field) || fields[field] === undefined ? current : String(fields[field] ?? '')
  const { name, profileUrl, github } = record.profile
  const profile = {
    name: text('name', name),
    profileUrl: withoutCredentials(text('profile_url', profileUrl)),
    github: text('github', github),
  }
  return {
    ...record,
    profile: { ...record.profile, ...profile },
    handle: replaced.has('handle') ? record.handle : claim,
  }
}
