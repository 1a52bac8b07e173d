/** Reads from the host and path of a request whom it calls (R1). */
import { fail, ok, parseEntityId, parseServiceId, type Result } from '@rollcall/protocol'

/** `id` is the id of an entity or a service, or only its hexadecimal digits. */
export type Target = { readonly id: string } | { readonly handle: string; readonly name: string }

export interface Addressed {
  readonly target: Target
  /** Part of the path that names the target; empty if the host names it. */
  readonly prefix: string
  /** Path and query for the agent, as the caller wrote them. */
  readonly path: string
}

const NO_TARGET = fail('not_found', 'expected an address of the form /ID/… or /HANDLE/SERVICE/…')
/** `.` and `..` in any spelling that a server or a proxy before the relay may resolve. */
const DOT_SEGMENT = /(?:\/|\\|%(?:25)*(?:2f|5c))(?:\.|%(?:25)*2e){1,2}(?:$|[/\\;#]|%(?:25)*(?:2f|5c|3b|00))/i
const NAME = /^[a-z0-9][\w.-]{0,127}$/i

export const addressedBy = (url: string, host: string, domain: string): Result<Addressed> => {
  if (!url.startsWith('/')) return fail('malformed', 'the target of the request is not a path; the relay is no proxy')
  const [pathname = ''] = url.split('?', 1)
  if (DOT_SEGMENT.test(pathname)) return fail('malformed', 'the path has a segment . or ..')
  const hostname = host.toLowerCase().replace(/\.?(?::\d+)?$/, '')
  if (domain !== '' && hostname.endsWith(`.${domain}`)) {
    const label = hostname.slice(0, -domain.length - 1)
    if (/^[0-9a-f]{32}$/.test(label)) return ok({ target: { id: label }, prefix: '', path: url })
  }
  const [, first = '', second = ''] = pathname.split('/', 3)
  const id = first.replace(/%3a/gi, ':')
  const isId = (parseEntityId(id) ?? parseServiceId(id)) !== undefined
  if (!isId && !(NAME.test(first) && NAME.test(second))) return NO_TARGET
  const prefix = isId ? `/${first}` : `/${first}/${second}`
  const rest = url.slice(prefix.length)
  const target = isId ? { id } : { handle: first.toLowerCase(), name: second.toLowerCase() }
  return ok({ target, prefix, path: rest.startsWith('/') ? rest : `/${rest}` })
}
