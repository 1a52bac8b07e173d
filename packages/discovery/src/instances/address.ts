import type { EntityView } from '@rollcall/core'
import { isHostName } from '@rollcall/utils'

/**
 * Host with user name and port that is too long for a name in DNS. The URL parser takes 0.3 ms to reject the longest one,
 * and lists read the addresses of many entities.
 */
const LONG_HOST = /^https?:\/\/[^/?#]{513}/i

const DEFAULT_PORTS: Readonly<Record<string, number>> = { 'http:': 80, 'https:': 443, 'ws:': 80, 'wss:': 443 }

export interface Address {
  readonly url: URL
  /** A name or an IP address, without brackets. Undefined if DNS cannot express it. */
  readonly host: string | undefined
  /** Undefined if the URL has none and its scheme has no default. */
  readonly port: number | undefined
}

export interface HttpAddress extends Address {
  readonly host: string
  readonly port: number
}

/** Returns the address at which an entity is reached, or undefined if it has no valid URL. */
export const addressOf = ({ record: { profile } }: EntityView): Address | undefined => {
  const text = profile.serviceEndpoint ?? profile.url
  if (LONG_HOST.test(text) || !URL.canParse(text)) return undefined
  const url = new URL(text)
  const { hostname } = url
  // The URL parser has checked IPv6 addresses, and it drops the default port of a scheme.
  const host = hostname.startsWith('[') ? hostname.slice(1, -1) : isHostName(hostname) ? hostname : undefined
  return { url, host, port: url.port === '' ? DEFAULT_PORTS[url.protocol] : Number(url.port) }
}

/** Returns the address of an entity if HTTP clients can use it. */
export const endpointOf = (entity: EntityView): HttpAddress | undefined => {
  const address = addressOf(entity)
  return address !== undefined && isHttp(address) ? address : undefined
}

const isHttp = (address: Address): address is HttpAddress =>
  address.host !== undefined && (address.url.protocol === 'http:' || address.url.protocol === 'https:')
