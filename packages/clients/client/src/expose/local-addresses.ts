/** Translates between the address that a caller used and the local one, which the server sees in `Host` (R4). */
import type { IncomingHttpHeaders } from 'node:http'
import { isLoopback } from '@rollcall/protocol'
import type { ExposedPort } from './exposed-port.ts'

/** Returns a URL of the exposed port as a path, and any other one as it is. */
export const withoutLocalOrigin = (reference: string, exposed: ExposedPort): string => {
  const [, authority = '', rest = ''] = /^(?:https?:)?\/\/([^/\\?#@]+)([/?#].*)?$/i.exec(reference) ?? []
  if (!URL.canParse(`http://${authority}`)) return reference
  // A server that follows X-Forwarded-Proto writes https before its local address.
  const { hostname, port } = new URL(`http://${authority}`)
  const host = hostname.replace(/^\[|\]$/g, '')
  if (Number(port || 80) !== exposed.port || !(host === exposed.host || isLoopback(host))) return reference
  // Clients would read the first segment after two slashes as a host.
  if (/^\/[/\\]/.test(rest)) return `/.${rest}`
  return rest.startsWith('/') ? rest : `/${rest}`
}

/** Returns true if a page of the agent itself sent the request. Below a prefix, all agents share one origin. */
export const hasOwnOrigin = (headers: IncomingHttpHeaders): boolean => {
  if (headers.origin === undefined || headers['x-forwarded-prefix'] !== undefined) return false
  const dialed = `${headers['x-forwarded-proto']}://${headers['x-forwarded-host']}`
  return URL.canParse(dialed) && new URL(dialed).origin === headers.origin
}
