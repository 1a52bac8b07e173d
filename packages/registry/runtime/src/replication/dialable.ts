/** Filters the addresses and URLs that members announce before this node uses them (G5, F3). */
import { BlockList, isIP } from 'node:net'

/** Loopback and link-local networks. Services there often trust every client. */
const local = new BlockList()
local.addSubnet('0.0.0.0', 8, 'ipv4')
local.addSubnet('127.0.0.0', 8, 'ipv4')
local.addSubnet('169.254.0.0', 16, 'ipv4')
local.addSubnet('::', 127, 'ipv6')
local.addSubnet('fe80::', 10, 'ipv6')

/** Returns the host of a multiaddr or URL. */
const hostOf = (address: string): string =>
  (URL.canParse(address) ? new URL(address).hostname.replace(/^\[|\]$/g, '') : address.split('/')[2]) ?? ''

const isLocal = (address: string): boolean => {
  const host = hostOf(address).toLowerCase()
  const family = isIP(host)
  // Node connects to this machine if the host is empty, as in `file:///`.
  if (family === 0) return host === '' || /(^|\.)localhost\.?$/.test(host)
  return local.check(host, family === 4 ? 'ipv4' : 'ipv6')
}

/** Removes addresses of this machine or its link, unless this node has no other addresses itself. */
export const dialable = (addresses: readonly string[], own: readonly string[]): readonly string[] =>
  own.every(isLocal) ? addresses : addresses.filter((address) => !isLocal(address))
