/** Carries a check of Consul over, and names each difference of the watcher's check. */
import type { Json, JsonObject } from '@rollcall/protocol'
import { parseService, ServiceError } from '@rollcall/watcher/file'
import { type Draft, objectsIn, textIn } from './found.ts'
import { checkUrl, setHeaders } from './secrets.ts'

/** Consul ignores the case of members. */
export const folded = (source: JsonObject): JsonObject =>
  Object.fromEntries(Object.entries(source).map(([member, value]) => [member.toLowerCase(), value]))

/** A block of HCL arrives as a list of objects. */
export const merged = (value: Json | undefined): JsonObject =>
  Object.fromEntries(objectsIn(value).flatMap((block) => Object.entries(block)))

const READ = /^(?:(?:check_?|service_?)?id|name|notes|http|tcp|interval|timeout|header)$/
const KINDS = ['http', 'tcp', 'grpc', 'h2ping', 'udp', 'ttl', 'args', 'script', 'alias_service', 'os_service']
/** What the watcher does in spite of a member. The first match counts. */
const DIFFERENCES: readonly (readonly [RegExp, string])[] = [
  [/^(?:method|body)$/, ': the watcher sends GET without a body'],
  [/^tcp_?use_?tls$/, ': the watcher connects without TLS'],
  [/^tls_?(?:skip_?verify|server_?name)$/, ': the watcher verifies the certificate for the host of the URL'],
  [/^disable_?redirects$/, ': the watcher follows redirects'],
  [/^/, ''],
]
/** With these, a server would wait for a body that the watcher does not send. */
const BODY_HEADER = /^(?:content-length|transfer-encoding|expect)$/i
const LOOPBACK = /^(?:\w+:\/\/)?(?:localhost|127\.[\d.]+|0\.0\.0\.0|\[::1\])?(?:[:/]|$)/i

/** @param checks folded. */
export const readChecks = (draft: Draft, checks: readonly JsonObject[], host: string): void => {
  const isUrl = ({ http }: JsonObject): boolean => /^https?:\/\//i.test(textIn(http) ?? '')
  const check = checks.find(isUrl) ?? checks.find(({ tcp }) => textIn(tcp))
  const others = checks.filter((one) => one !== check)
  if (others.length > 0) {
    const kinds = new Set(others.map((one) => KINDS.find((kind) => one[kind] || one[kind.replace('_', '')]) ?? 'other'))
    draft.notes.push(
      `left out ${others.length} of ${checks.length} checks (${[...kinds].join(', ')}): a service has one, by HTTP or TCP`,
    )
  }
  if (check === undefined) {
    draft.members.check = 'tcp'
    draft.notes.push('got a check of its port by TCP')
    return
  }
  const target = String(isUrl(check) ? check.http : check.tcp).trim()
  draft.members.check = isUrl(check) ? checkUrl(draft, target) : `tcp://${target.replace(/^:/, '127.0.0.1:')}`
  if (LOOPBACK.test(target) && !LOOPBACK.test(host))
    draft.notes.push('has a check of localhost, which now means the machine of the watcher')
  for (const member of ['interval', 'timeout']) setPeriod(draft, member, textIn(check[member]))
  const headers = Object.entries(merged(check.header))
  setHeaders(draft, Object.fromEntries(headers.filter(([name]) => !BODY_HEADER.test(name))))
  for (const [name] of headers)
    if (BODY_HEADER.test(name)) draft.notes.push(`left out the header ${name} of its check: the watcher sends no body`)
  const unread = Object.keys(check).filter((member) => !READ.test(member) && check[member] && !isGet(check, member))
  for (const difference of DIFFERENCES) {
    const members = unread.filter((member) => DIFFERENCES.find(([pattern]) => pattern.test(member)) === difference)
    if (members.length > 0) draft.notes.push(`left out ${members.join(', ')} of its check${difference[1]}`)
  }
}

const isGet = (check: JsonObject, member: string): boolean => member === 'method' && /^get$/i.test(String(check.method))

/** A time that the watcher refuses is no reason to leave the service out. */
const setPeriod = (draft: Draft, member: string, text: string | undefined): void => {
  // Zero stands for Consul's default.
  if (text === undefined || /^0+[a-z]*$/.test(text)) return
  try {
    parseService({ name: member, transport: 'stdio', [member]: text }, {})
    draft.members[member] = text
  } catch (error) {
    if (!(error instanceof ServiceError)) throw error
    draft.notes.push(`left out ${member} of its check: ${error.message}`)
  }
}
