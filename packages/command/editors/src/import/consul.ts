/** Reads service definitions of Consul's configuration files and of its HTTP API. */
import { FIELDS, type Json, type JsonObject } from '@rollcall/protocol'
import { folded, merged, readChecks } from './consul-check.ts'
import { type Draft, objectIn, objectsIn, type Reading, textIn, wordsIn } from './found.ts'
import { mayBeSecret } from './secrets.ts'

const READ = ['name', 'id', 'address', 'port', 'ports', 'tags', 'meta', 'check', 'checks', 'service']

/** Returns undefined for a file of another kind. */
export const fromConsul = (written: JsonObject, reading: Reading): readonly Draft[] | undefined => {
  const top = folded(written)
  const listed = [...objectsIn(top.service), ...objectsIn(top.services)].map(folded)
  const services = (listed.length === 0 && (top.port ?? top.ports) !== undefined ? [top] : listed).filter(
    (service) => textIn(service.name ?? service.service) !== undefined,
  )
  if (services.length === 0) return undefined
  // A check beside the services names its service by the id, which defaults to the name.
  const beside = new Map<Json | undefined, JsonObject[]>()
  for (const check of listed.length === 0 ? [] : checksIn(top)) {
    const id = check.service_id ?? check.serviceid
    beside.set(id, [...(beside.get(id) ?? []), check])
  }
  if (top.enable_agent_tls_for_checks === true)
    reading.notes.add('left out enable_agent_tls_for_checks: the watcher has neither the CA nor the key of the agent')
  // In the catalog, a service without an address has that of its node.
  const nodeAddress = textIn(folded(objectIn(top.node)).address ?? top.address)
  return services.map((service) => {
    const name = String(service.name ?? service.service)
    const checks = [...checksIn(service), ...(beside.get(textIn(service.id) ?? name) ?? [])]
    return read(reading.draft(name), { ...service, address: textIn(service.address) ?? nodeAddress ?? null }, checks)
  })
}

const checksIn = ({ check, checks }: JsonObject): readonly JsonObject[] =>
  [...objectsIn(check), ...objectsIn(checks)].map(folded)

const read = (draft: Draft, service: JsonObject, checks: readonly JsonObject[]): Draft => {
  const [address, id] = [service.address, service.id].map(textIn)
  const ports = objectsIn(service.ports).map(folded)
  const port = Number(service.port || (ports.find((one) => one.default === true) ?? ports[0])?.port)
  if (!(port > 0)) {
    draft.skipped = 'it has no port'
    return draft
  }
  if (address === undefined)
    draft.notes.push('has no address, and got 127.0.0.1; change url for callers on other machines')
  const host = address?.includes(':') && !address.startsWith('[') ? `[${address}]` : (address ?? '127.0.0.1')
  const secure = new RegExp(`^https://[^/]*:${port}(?:/|$)`)
  const isSecure = port === 443 || checks.some(({ http }) => secure.test(textIn(http) ?? ''))
  const tags = wordsIn(service.tags)
  const labels = Object.entries(merged(service.meta)).map(([key, value]): [string, string] => [key, String(value)])
  const keptTags = tags.filter(
    (tag) =>
      !mayBeSecret(/^([^=]*)=/.exec(tag)?.[1] ?? '', tag) &&
      !/auth\.users=/i.test(tag) &&
      !FIELDS.tags.type.problem([tag], ''),
  )
  const kept = labels.filter(
    ([key, value]) => !mayBeSecret(key, value) && !FIELDS.labels.type.problem({ [key]: value }, ''),
  )
  Object.assign(draft.members, {
    id: id === draft.name ? undefined : id,
    url: `${isSecure ? 'https' : 'http'}://${host}:${port}`,
    protocol: 'http',
  })
  readChecks(draft, checks, host)
  Object.assign(draft.members, {
    tags: keptTags.length === 0 ? undefined : keptTags,
    labels: kept.length === 0 ? undefined : Object.fromEntries(kept),
  })
  draft.noteUnread(Object.keys(service).filter((member) => !READ.includes(member)))
  if (ports.length > 1) draft.notes.push(`left out its ports other than ${port}`)
  if (keptTags.length < tags.length)
    draft.notes.push(`left out ${tags.length - keptTags.length} of its tags: secret or too long`)
  for (const label of labels)
    if (!kept.includes(label)) draft.notes.push(`left out meta.${label[0]}: secret or no valid label`)
  return draft
}
