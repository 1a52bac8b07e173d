/** Addresses of nodes in the mesh. */

import { isIPv4, isIPv6 } from 'node:net'
import type { HostPort } from '@rollcall/protocol'
import { fail, ok, parseHostPort, parseNodeId, quoteText, type Result, withoutCredentials } from '@rollcall/protocol'

const HOST_PROTOCOLS: Readonly<Record<string, (host: string) => boolean>> = {
  ip4: isIPv4,
  ip6: isIPv6,
  dns: (host) => host !== '',
  dns4: (host) => host !== '',
  dns6: (host) => host !== '',
}

/** Accepts WebSocket multiaddrs such as `/ip4/127.0.0.1/tcp/9001/ws`, with or without `/p2p/<peer id>`. */
export const isMultiaddr = (text: string): boolean => {
  const match = /^\/(\w+)\/([^/]+)\/tcp\/(\d{1,5})(?:\/ws|\/wss|\/tls\/ws)(?:\/p2p\/([^/]+))?$/.exec(text)
  if (match === null) return false
  const [, protocol = '', host = '', port, peer] = match
  return (
    HOST_PROTOCOLS[protocol]?.(host) === true &&
    Number(port) <= 65_535 &&
    (peer === undefined || parseNodeId(peer) !== undefined)
  )
}

/** Returns the multiaddr of a multiaddr, of `HOST:PORT` or of a ws:// or wss:// URL. */
export const parseMultiaddr = (written: string, defaultPort?: number): Result<string> => {
  const text = written.trim().replace(/\/$/, '')
  const invalid = (what: string): Result<never> =>
    fail('validation_failed', `${quoteText(withoutCredentials(text), 120)} ${what}`)
  if (text.startsWith('/')) {
    if (text.includes('@')) return fail('validation_failed', 'an address has a user name or password')
    if (isMultiaddr(text)) return ok(text)
    return invalid(/\/tcp\/\d+(?:\/p2p\/|$)/.test(text) ? 'needs /ws after its port' : 'is not such a multiaddr')
  }
  if (/^https?:/i.test(text)) return invalid('is the URL of an API; write the host with the port of its mesh.listen')
  const [, scheme = '', rest = text] = /^(wss?):\/\/(.*)$/i.exec(text) ?? []
  const transport = scheme.toLowerCase() || 'ws'
  const port = transport === 'wss' ? 443 : defaultPort
  const at = parseHostPort(rest, port === undefined ? {} : { defaultPort: port })
  if (!at.ok) return at
  return ok(multiaddrOf(at.value, transport))
}

/** A host name may lead to IPv4 or IPv6. */
export const multiaddrOf = ({ host, port }: HostPort, transport = 'ws'): string =>
  `/${isIPv4(host) ? 'ip4' : host.includes(':') ? 'ip6' : 'dns'}/${host}/tcp/${port}/${transport}`
