/** What the entry node changes in the headers of a request and of its answer (R4). */
import type { IncomingHttpHeaders, IncomingMessage, OutgoingHttpHeader, OutgoingHttpHeaders } from 'node:http'
import { allows } from '@rollcall/core'
import { endToEnd, HEADER, isOwnHeader, mapReferences } from '@rollcall/tunnel'
import type { Destination } from '../routing/locator.ts'
import { type Credentials, ISSUED_BY_NODES } from './credentials.ts'
import type { Addressed } from './target.ts'

const MCP_SESSION = 'mcp-session-id'
const PINNED = /^([0-9a-f]{32})\.(.+)$/
const SET_BY_PROXIES = /^(?:forwarded$|x[^a-z0-9]forwarded[^a-z0-9]|x[^a-z0-9]real[^a-z0-9]ip$|x.request.id$)/
/** Cookies ignore ports, so browsers send those of the dashboard to the relay too. */
const OWN_COOKIE = /^\s*=?\s*(?:__Host-|__Secure-)?rollcall/i
/** Gives a page an origin of its own, where agents share that of the relay. */
const SANDBOX = 'sandbox allow-scripts allow-forms allow-popups allow-modals allow-downloads'

/** Returns the digits of the instance that the id of an MCP session names. */
export const pinnedIn = (headers: IncomingHttpHeaders): string | undefined =>
  PINNED.exec(String(headers[MCP_SESSION] ?? ''))?.[1]

export interface Passage extends Credentials, Addressed {
  readonly destination: Destination
  readonly address: string
  readonly requestId: string
  readonly scheme: string
  readonly isUpgrade: boolean
}

export const requestHeaders = (request: IncomingMessage, passage: Passage): OutgoingHttpHeaders => {
  const { principal, destination } = passage
  const headers = endToEnd(request.headers, (name) => isOwnHeader(name) || SET_BY_PROXIES.test(name))
  if (!passage.passesAuthorization) delete headers.authorization
  // The API of nodes takes their tokens in this header too.
  if (ISSUED_BY_NODES.test(String(headers['x-consul-token']))) delete headers['x-consul-token']
  if (headers.cookie !== undefined) {
    const cookies = String(headers.cookie).split(';')
    headers.cookie =
      cookies
        .filter((cookie) => !OWN_COOKIE.test(cookie))
        .join(';')
        .trim() || undefined
  }
  if (destination.isOfService && headers[MCP_SESSION] !== undefined)
    headers[MCP_SESSION] = String(headers[MCP_SESSION]).replace(PINNED, '$2')
  headers[':method'] = request.method
  headers[':path'] = passage.path
  headers[HEADER.agent] = destination.id
  headers[HEADER.caller] = principal.subject.replace(/[^ -~]+/g, percentEncoded)
  if (destination.party !== undefined) headers[HEADER.party] = destination.party.replace(/[^ -~]+/g, percentEncoded)
  if (principal.teams.length > 0) headers[HEADER.teams] = principal.teams.join(',')
  if (allows(principal, 'call')) headers[HEADER.scope] = 'call'
  if (passage.isUpgrade) Object.assign(headers, { [HEADER.upgrade]: 'websocket', 'content-length': undefined })
  if (passage.prefix !== '') headers['x-forwarded-prefix'] = passage.prefix
  headers['x-forwarded-for'] = passage.address
  headers['x-forwarded-host'] = passage.host
  headers['x-forwarded-proto'] = passage.scheme
  headers.via = via(headers, request.httpVersion)
  headers['x-request-id'] = passage.requestId
  return headers
}

/** RFC 9110 §7.6.3. The nodes and the tunnel count as one gateway, under a pseudonym. */
const via = (headers: OutgoingHttpHeaders, version: string): string => withValue(headers.via, `${version} rollcall`)

const withValue = (before: OutgoingHttpHeader | undefined, value: string): string =>
  before === undefined ? value : [before, value].flat().join(', ')

const percentEncoded = (text: string): string => Buffer.from(text).toString('hex').toUpperCase().replace(/../g, '%$&')

export const responseHeaders = (head: IncomingHttpHeaders, { destination, prefix }: Passage): OutgoingHttpHeaders => {
  const headers = endToEnd(head, (name) => isOwnHeader(name) || (prefix !== '' && OF_WHOLE_ORIGIN.has(name)))
  // The id names the instance, so no node has to remember the session.
  if (destination.isOfService && head[MCP_SESSION] !== undefined)
    headers[MCP_SESSION] = `${destination.id.slice(-32)}.${head[MCP_SESSION]}`
  const cookies = head['set-cookie']?.filter((cookie) => !OWN_COOKIE.test(cookie))
  if (cookies !== undefined) headers['set-cookie'] = cookies.map((cookie) => confined(cookie, prefix))
  headers.via = via(headers, '1.1')
  if (prefix === '') return headers
  mapReferences(headers, (reference) => (/^\/(?!\/)/.test(reference) ? below(prefix, reference) : reference))
  headers['content-security-policy'] = withValue(head['content-security-policy'], SANDBOX)
  return headers
}

/** A server that follows X-Forwarded-Prefix has already written the prefix, perhaps with its colons encoded. */
const below = (prefix: string, path: string): string => {
  const start = path
    .replace(/[?#].*/, '')
    .split('/', prefix.split('/').length)
    .join('/')
  const hasPrefix = start.replace(/%(?:25)?3a/gi, ':') === prefix.replace(/%3a/gi, ':')
  return prefix + (hasPrefix ? path.slice(start.length) : path)
}

/** Headers with which one agent would act on the addresses of all. */
const OF_WHOLE_ORIGIN: ReadonlySet<string> = new Set([
  'alt-svc',
  'clear-site-data',
  'nel',
  'report-to',
  'service-worker-allowed',
  'strict-transport-security',
])

/** Keeps browsers from sending the cookie of one agent to another. */
const confined = (cookie: string, prefix: string): string => {
  const path = /;\s*path\s*=\s*(\/[^;]*)/i.exec(cookie)?.[1]?.trim() ?? '/'
  const bare = cookie.replace(/;\s*domain\s*=[^;]*/gi, '')
  if (prefix === '') return bare
  return `${bare.replace(/;\s*path\s*(?:=[^;]*)?(?=;|$)/gi, '')}; Path=${path === '/' ? prefix : below(prefix, path)}`
}
