/** Reads from the host and path of a request whom it calls (R1). */

import type { IncomingMessage } from 'node:http'
import type { Failure } from '@rollcall/protocol'
import {
  fail,
  isLoopback,
  ok,
  parseEntityId,
  parseIp,
  parseServiceId,
  type RelayAddress,
  type Result,
} from '@rollcall/protocol'

/** `id` is the id of an entity or a service, or only its hexadecimal digits. */
export type Target = { readonly id: string } | { readonly handle: string; readonly name: string }

/** What a request names, in origin form. */
export interface Requested {
  readonly host: string
  readonly url: string
}

export interface Addressed {
  readonly host: string
  readonly target: Target
  /** Part of the path that names the target; empty if the host names it. */
  readonly prefix: string
  /** Path and query for the agent, as the caller wrote them. */
  readonly path: string
}

const NO_TARGET = fail('not_found', 'expected an address of the form /ID/… or /TEAM/NAME/…')
/** `.` and `..` in any spelling that a server or a proxy before the relay may resolve. */
const DOT_SEGMENT = /(?:\/|\\|%(?:25)*(?:2f|5c))(?:\.|%(?:25)*2e){1,2}(?:$|[/\\;#]|%(?:25)*(?:2f|5c|3b|00))/i
const HANDLE = /^[a-z0-9][\w.-]{0,127}$/i
/** A name such as `Sea Level` is percent-encoded. */
const NAME = /^[a-z0-9%][\w.%+-]{0,1023}$/i

export const NO_PROXY: Failure = fail(
  'malformed',
  'the target of the request is neither a path nor a URL of this relay; the relay is not a proxy',
)

/** The host of a target in absolute form replaces the header Host (RFC 9112 §3.2.2). */
export const requestedBy = ({ url = '', headers, socket }: IncomingMessage, own: RelayAddress): Result<Requested> => {
  if (url.startsWith('/')) return ok({ host: headers.host ?? '', url })
  const [, origin = '', rest = ''] = /^(https?:\/\/[\w.:[\]-]+)([/?].*)?$/i.exec(url) ?? []
  if (!URL.canParse(origin)) return NO_PROXY
  const { host, hostname, port } = new URL(origin)
  const name = hostname.replace(/^\[|\]$/g, '')
  const isListener =
    Number(port) === socket.localPort && (isLoopback(name) || name === parseIp(socket.localAddress ?? '')?.address)
  if (!isListener && host !== new URL(own.url).host && digitsIn(host, own.domain) === undefined) return NO_PROXY
  return ok({ host, url: rest.startsWith('/') ? rest : `/${rest}` })
}

const digitsIn = (host: string, domain: string): string | undefined => {
  const [, digits, parent] = /^([0-9a-f]{32})\.(.+?)\.?(?::\d+)?$/.exec(host.toLowerCase()) ?? []
  return parent === domain ? digits : undefined
}

const nameIn = (segment: string): string | undefined => {
  try {
    return NAME.test(segment) ? decodeURIComponent(segment).toLowerCase() : undefined
  } catch {
    return undefined
  }
}

export const addressedBy = ({ url, host }: Requested, domain: string): Result<Addressed> => {
  const [pathname = ''] = url.split('?', 1)
  if (DOT_SEGMENT.test(pathname)) return fail('malformed', 'the path has a segment . or ..')
  const digits = digitsIn(host, domain)
  if (digits !== undefined) return ok({ host, target: { id: digits }, prefix: '', path: url })
  const [, first = '', second = ''] = pathname.split('/', 3)
  const id = first.replace(/%3a/gi, ':')
  const isId = (parseEntityId(id) ?? parseServiceId(id)) !== undefined
  const name = isId ? undefined : nameIn(second)
  if (!isId && !(HANDLE.test(first) && name)) return NO_TARGET
  const prefix = isId ? `/${first}` : `/${first}/${second}`
  const rest = url.slice(prefix.length)
  const target = name ? { handle: first.toLowerCase(), name } : { id }
  return ok({ host, target, prefix, path: rest.startsWith('/') ? rest : `/${rest}` })
}
