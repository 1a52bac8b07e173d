/** Reads service definitions of Consul's configuration files and of its HTTP API. */
import { FIELDS, type Json, type JsonObject } from '@rollcall/protocol'
import { type Draft, type NewDraft, objectsIn, textIn, wordsIn } from './found.ts'
import { checkUrl, mayBeSecret, setHeaders } from './secrets.ts'

const READ = ['name', 'id', 'address', 'port', 'tags', 'meta', 'check', 'checks']
const READ_OF_CHECK = ['id', 'checkid', 'name', 'notes', 'http', 'tcp', 'interval', 'header']

/** Consul ignores the case of members. */
const folded = (source: JsonObject): JsonObject =>
  Object.fromEntries(Object.entries(source).map(([member, value]) => [member.toLowerCase(), value]))

/** A block of HCL arrives as a list of objects. */
const merged = (value: Json | undefined): JsonObject => Object.assign({}, ...objectsIn(value))

/** Returns undefined for a file of another kind. */
export const fromConsul = (written: JsonObject, newDraft: NewDraft): readonly Draft[] | undefined => {
  const top = folded(written)
  const listed = [...objectsIn(top.service), ...objectsIn(top.services)].map(folded)
  const services = (listed.length === 0 && top.port !== undefined ? [top] : listed).filter(
    (service) => textIn(service.name ?? service.service) !== undefined,
  )
  if (services.length === 0) return undefined
  return services.map((service) => read(newDraft(String(service.name ?? service.service)), service))
}

const read = (draft: Draft, service: JsonObject): Draft => {
  const checks = [...objectsIn(service.check), ...objectsIn(service.checks)].map(folded)
  const check = checks.find(({ http }) => textIn(http)) ?? checks.find(({ tcp }) => textIn(tcp))
  const [http, tcp, address, id] = [check?.http, check?.tcp, service.address, service.id].map(textIn)
  const port = Number(service.port)
  if (!(port > 0)) {
    draft.skipped = 'it has no port'
    return draft
  }
  if (address === undefined)
    draft.notes.push('has no address, and got 127.0.0.1; change url for callers on other machines')
  const host = address?.includes(':') && !address.startsWith('[') ? `[${address}]` : (address ?? '127.0.0.1')
  const isSecure = port === 443 || new RegExp(`^https://[^/]*:${port}(?:/|$)`).test(http ?? '')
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
    check:
      (http === undefined ? undefined : checkUrl(draft, http)) ??
      (tcp === undefined ? 'tcp' : `tcp://${tcp.replace(/^:/, '127.0.0.1:')}`),
    interval: textIn(check?.interval),
    tags: keptTags.length === 0 ? undefined : keptTags,
    labels: kept.length === 0 ? undefined : Object.fromEntries(kept),
  })
  setHeaders(draft, merged(check?.header), {})
  draft.noteUnread(service, [...READ, 'service'])
  if (check !== undefined) draft.noteUnread(check, READ_OF_CHECK)
  const others = checks.length - (check === undefined ? 0 : 1)
  if (others > 0) draft.notes.push(`left out ${others} of ${checks.length} checks: a service has one, by HTTP or TCP`)
  if (keptTags.length < tags.length)
    draft.notes.push(`left out ${tags.length - keptTags.length} of its tags: secret or too long`)
  for (const label of labels)
    if (!kept.includes(label)) draft.notes.push(`left out meta.${label[0]}: secret or no valid label`)
  return draft
}
