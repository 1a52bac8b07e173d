/** The parser for network addresses in flags, settings, headers and URLs. */
import { fail, ok, type Result } from '../errors/result.ts'
import { quoteText } from '../text/user-text.ts'

export interface HostPort {
  /** A name or an IP address, without brackets. */
  readonly host: string
  readonly port: number
}

export interface IpAddress {
  /** The canonical spelling (RFC 5952), without brackets and zone. An IPv4 address mapped into IPv6 is IPv4. */
  readonly address: string
  readonly family: 4 | 6
}

// Available in browsers and Node.js, as the declarations in text.ts are.
declare const URL: { new (text: string): { hostname: string }; canParse(text: string): boolean }

const OCTET = String.raw`(?:25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)`
const IPV4 = new RegExp(`^${OCTET}(?:\\.${OCTET}){3}$`)
const MAPPED = /^::ffff:([0-9a-f]{1,4}):([0-9a-f]{1,4})$/
const PORT_MAX = 65_535

/**
 * Returns true if DNS can encode the name. URL parsers accept more, such as `a{b`, and one such name makes other
 * programs reject a whole list.
 */
export const isHostName = (host: string): boolean =>
  host.length <= 253 && /^[a-z0-9_-]{1,63}(?:\.[a-z0-9_-]{1,63})*\.?$/i.test(host)

const bareIp = (text: string): IpAddress | undefined => {
  if (IPV4.test(text)) return { address: text, family: 4 }
  if (text.startsWith('::ffff:') && IPV4.test(text.slice(7))) return { address: text.slice(7), family: 4 }
  const digits = /^([0-9a-f:.]{2,45})(?:%[\w.-]+)?$/i.exec(text)?.[1]
  if (digits === undefined || !URL.canParse(`http://[${digits}]`)) return undefined
  const address = new URL(`http://[${digits}]`).hostname.slice(1, -1)
  const halves = MAPPED.exec(address)?.slice(1)
  if (halves === undefined) return { address, family: 6 }
  const octets = halves.map((half) => Number.parseInt(half, 16)).flatMap((half) => [half >> 8, half & 255])
  return { address: octets.join('.'), family: 4 }
}

/** Splits at the colon before the port. A bare IPv6 address has no port. */
const split = (text: string): { host: string; port: string | undefined } => {
  const [, host, port] = /^\[([^\]]*:[^\]]*)\](?::(.*))?$/.exec(text) ?? /^([^:]*):([^:]*)$/.exec(text) ?? []
  return { host: host ?? text, port }
}

/** Parses an IP address as sockets and proxies write it: with or without brackets, zone and port. */
export const parseIp = (text: string): IpAddress | undefined => {
  if (IPV4.test(text)) return { address: text, family: 4 }
  const { host, port } = split(text.trim())
  return port === undefined || /^\d{1,5}$/.test(port) ? bareIp(host) : undefined
}

/** Returns true for `0.0.0.0` and `::`, on which a server can listen but to which no client can connect. */
export const isUnspecified = (host: string): boolean => /^(?:0\.0\.0\.0|::)$/.test(bareIp(host)?.address ?? '')

/**
 * Parses `host:port`, `[v6]:port`, `:port`, `port`, a host or a bare IPv6 address. A missing part needs its default.
 * Port 0 and unspecified addresses pass, because servers listen on them.
 */
export const parseHostPort = (
  text: string,
  options: { readonly defaultHost?: string; readonly defaultPort?: number } = {},
): Result<HostPort> => {
  const trimmed = text.trim()
  const invalid = (what: string): Result<never> =>
    fail('validation_failed', `${trimmed.includes('@') ? 'the address' : quoteText(trimmed)} ${what}`)
  if (trimmed === '') return fail('validation_failed', 'the address is empty')
  if (trimmed.includes('@')) return invalid('has a user name or password; write only HOST:PORT')
  if (trimmed.includes('/')) return invalid('has a scheme or a path; write only HOST:PORT')
  const written = /^\d+$/.test(trimmed) ? { host: '', port: trimmed } : split(trimmed)
  const host = written.host === '' ? options.defaultHost : written.host
  if (host === undefined) return invalid('has no host; write HOST:PORT')
  if (bareIp(host) === undefined) {
    if (host.includes(':')) return invalid('is not an address; write IPv6 in brackets, as in [::1]:8080')
    if (/^[\d.]+$/.test(host)) return invalid('has an invalid IPv4 address')
    if (!isHostName(host)) return invalid('has a host that is neither a name nor an IP address')
  }
  if (written.port === undefined) {
    if (host.includes(':') && !trimmed.startsWith('[') && /:\d{4,5}$/.test(host) && bareIp(host.replace(/:\d+$/, '')))
      return invalid('is ambiguous; write IPv6 in brackets, as in [::1]:8080')
    return options.defaultPort === undefined
      ? invalid('has no port; write HOST:PORT')
      : ok({ host, port: options.defaultPort })
  }
  return /^\d{1,5}$/.test(written.port) && Number(written.port) <= PORT_MAX
    ? ok({ host, port: Number(written.port) })
    : invalid(`has a port that is not a number from 0 to ${PORT_MAX}`)
}

export const formatHostPort = ({ host, port }: HostPort): string => `${host.includes(':') ? `[${host}]` : host}:${port}`
