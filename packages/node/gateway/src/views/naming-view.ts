/** Converts developers, handles and names to JSON with the fields that Zynd's clients read (zynd-wire.md §4.3). */
import { type DeveloperView, type EntityView, healthIn, type ServiceView } from '@rollcall/core'
import { isoTime, safeUrl } from '@rollcall/http'
import {
  type Fqan,
  formatKey,
  formatSignature,
  type NodeId,
  operationsOf,
  parseFqan,
  protocolsOf,
  registrationSignature,
} from '@rollcall/protocol'
import { registryId } from './entity-view.ts'
import { routesJson } from './instance-view.ts'
import { type BindingJson, type DeveloperJson, RESOLVED_INSTANCES_MAX, type VersionJson } from './naming-schemas.ts'
import { sharedRelayJson } from './relay-view.ts'

/** Handles are proven only by the developer key. */
const VERIFICATION = { verified: false, method: 'none' } as const

export const developerJson = (view: DeveloperView, nodeId: NodeId): DeveloperJson => {
  const { id, profile, record, handle, handleConflict, sinceMs, updatedAtMs } = view
  const registeredAt = isoTime(sinceMs)
  return {
    developer_id: id,
    name: profile.name,
    public_key: formatKey(view.publicKey),
    profile_url: safeUrl(profile.profileUrl),
    github: profile.github,
    home_registry: registryId(nodeId),
    origin: record === undefined ? 'derived' : 'own',
    ...(handle === undefined ? {} : { dev_handle: handle }),
    dev_handle_verified: VERIFICATION.verified,
    verification_method: VERIFICATION.method,
    ...(handleConflict === undefined
      ? {}
      : {
          handle_error: `conflict_duplicate_name: handle ${handleConflict.handle} is held by ${handleConflict.holder}`,
        }),
    entity_count: view.entities,
    registered_at: registeredAt,
    created_at: registeredAt,
    updated_at: isoTime(updatedAtMs),
  }
}

export const handleJson = (handle: string, view: DeveloperView) => ({
  handle,
  developer_id: view.id,
  developer_name: view.profile.name,
  verified: VERIFICATION.verified,
  verification_method: VERIFICATION.method,
})

/** Returns the parts and the text of the fully qualified name that an entity holds. */
export const nameOf = (view: EntityView): (Fqan & { readonly text: string }) | undefined => {
  const parts = view.fqan === undefined ? undefined : parseFqan(view.fqan)
  return view.fqan === undefined || parts === undefined ? undefined : { ...parts, text: view.fqan }
}

/** Returns the shown name of an entity. Throws if it holds none; callers have found the entity by that name. */
const heldName = (view: EntityView) => {
  const held = nameOf(view)
  const binding = view.record.bindings.find(({ name }) => name === held?.name)
  if (held === undefined || binding === undefined) throw new Error(`${view.id} holds no name`)
  return { held, binding }
}

export const bindingJson = (view: EntityView): BindingJson => {
  const { held, binding } = heldName(view)
  const { record } = view
  const registration = operationsOf(record)[0]
  const signature = binding.versions.at(-1)?.signature ?? registration?.signature
  return {
    fqan: held.text,
    entity_name: held.name,
    developer_handle: held.handle,
    registry_host: held.host,
    entity_id: view.id,
    developer_id: view.record.developerId ?? '',
    current_version: binding.version,
    capability_tags: [...binding.capabilityTags],
    registered_at: isoTime(binding.claimMs),
    updated_at: isoTime(record.updatedAtMs),
    signature: signature === undefined ? '' : formatSignature(signature),
  }
}

/** Lists the versions of a name, newest first. A name that only the registration set has a single version. */
export const versionsJson = (view: EntityView): VersionJson[] => {
  const { fqan, current_version, registered_at, signature } = bindingJson(view)
  const { versions } = heldName(view).binding
  const of = { fqan, entity_id: view.id }
  if (versions.length === 0) {
    return [{ ...of, version: current_version, capability_tags: [], registered_at, signature, current: true }]
  }
  return [...versions].reverse().map((one, i) => ({
    ...of,
    version: one.version,
    capability_tags: [...one.capabilityTags],
    registered_at: isoTime(one.boundAtMs),
    signature: formatSignature(one.signature),
    current: i === 0,
  }))
}

/** Shows the name of a service like a bound one. `instance` stands for the service. */
export const serviceBindingJson = (
  { id, record, fqan = '', developerHandle = '' }: ServiceView,
  instance: EntityView | undefined,
): BindingJson => ({
  fqan,
  entity_name: record.name,
  developer_handle: developerHandle,
  registry_host: parseFqan(fqan)?.host ?? '',
  entity_id: instance?.id ?? '',
  service_id: id,
  developer_id: record.developerId,
  current_version: instance?.record.profile.version ?? '',
  capability_tags: [],
  registered_at: isoTime(record.registeredAtMs),
  updated_at: isoTime(record.updatedAtMs),
  signature: '',
})

/** Lists the versions that instances run, each with the first of them, newest first. */
export const serviceVersionsJson = (instances: readonly EntityView[]): VersionJson[] => {
  const versions = new Map<string, VersionJson>()
  for (const { id, fqan = '', record } of instances.toSorted(
    (a, b) => a.record.registeredAtMs - b.record.registeredAtMs,
  )) {
    const { version = '' } = record.profile
    if (versions.has(version)) continue
    const signed = {
      registered_at: isoTime(record.registeredAtMs),
      signature: formatSignature(registrationSignature(record)),
    }
    versions.set(version, { fqan, entity_id: id, version, capability_tags: [], ...signed, current: true })
  }
  return [...versions.values()].reverse()
}

/** `routes`: all entities to which the name leads. */
export const resolvedJson = (view: EntityView, routes: readonly EntityView[]) => {
  const { service, bindings, profile, developerId = '' } = view.record
  const held = nameOf(view)
  return {
    fqan: held?.text ?? '',
    entity_id: view.id,
    developer_id: developerId,
    developer_handle: held?.handle ?? view.developerHandle ?? '',
    registry_host: held?.host ?? '',
    version: bindings.find(({ name }) => name === held?.name)?.version ?? profile.version ?? '',
    entity_url: safeUrl(view.record.profile.url),
    ...sharedRelayJson(view),
    public_key: formatKey(view.record.publicKey),
    protocols: protocolsOf(view.record.profile.capabilitySummary),
    trust_score: 0,
    verification_tier: 'self-announced',
    status: view.status,
    suspect: view.suspect === true,
    state: healthIn(view).is,
    ...(service === undefined ? {} : { service_id: service.id }),
    ...routesJson(routes, RESOLVED_INSTANCES_MAX),
  }
}
