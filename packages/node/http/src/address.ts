/** Network addresses of callers, as used by logs and rate limits. */

import type { IncomingMessage } from 'node:http'
import { parseIp } from '@rollcall/protocol'

/** Returns the caller's address. If trusted proxies name none, it is that of the connection. */
export const addressOf = (request: IncomingMessage, trustProxy: boolean | number): string =>
  forwardedAddress(request, trustProxy) ?? parseIp(request.socket.remoteAddress ?? '')?.address ?? ''

/**
 * Returns the address that the outermost trusted proxy wrote into X-Forwarded-For: the last entry for one proxy, the one before it
 * for two. Callers can forge the earlier entries. A shorter header is from a caller that has passed only the inner proxies.
 */
export const forwardedAddress = (request: IncomingMessage, trustProxy: boolean | number): string | undefined => {
  const forwarded = trustProxy ? request.headers['x-forwarded-for'] : undefined
  if (typeof forwarded !== 'string') return undefined
  const entries = forwarded.split(',').filter((entry) => entry.trim() !== '')
  const [entry = ''] = entries.slice(-Number(trustProxy))
  // Some proxies append the port to an IPv6 address without brackets.
  return (parseIp(entry) ?? parseIp(entry.replace(/:\d+$/, '')))?.address
}

/**
 * Returns the key under which rate limits count an address. An IPv6 host controls at least a /64, so the whole /64
 * shares one key.
 */
export const limitKeyOf = (address: string): string => {
  if (!address.includes(':')) return address
  const [head = '', tail] = address.split('::')
  const left = head === '' ? [] : head.split(':')
  const right = tail === undefined || tail === '' ? [] : tail.split(':')
  const zeros = tail === undefined ? 0 : Math.max(0, 8 - left.length - right.length)
  return [...left, ...Array<string>(zeros).fill('0'), ...right].slice(0, 4).join(':')
}

/**
 * Returns true for an address of this machine. Never grant a permission because of it: a reverse proxy on this machine
 * forwards requests of strangers, and nginx does so without a trace by default.
 */
export const isLoopbackAddress = (address: string): boolean => address === '::1' || address.startsWith('127.')

/** Returns true if the Host header is a loopback name. */
export const isLoopbackHost = (host: string): boolean =>
  /^(?:localhost|127\.\d+\.\d+\.\d+|\[::1\])(?::\d{1,5})?$/i.test(host)
