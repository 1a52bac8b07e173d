/**
 * Chooses the proxy for a URL from HTTP_PROXY, HTTPS_PROXY and NO_PROXY. `proxy-from-env` does not understand a network such as
 * 10.0.0.0/8 in NO_PROXY, and sends requests for loopback to the proxy.
 */

import { base64, utf8 } from '../text/text.ts'
import { type IpAddress, parseIp } from './address.ts'
import { parseHttpUrl } from './url.ts'

// Available in browsers and Node.js, as the declarations in text.ts are.
declare const URL: { new (text: string): { hostname: string; port: string } }

export type ProxyVariables = Readonly<Record<string, string | undefined>>

export interface ProxyChoice {
  /** Scheme, host and port. Safe to print. */
  readonly origin: string
  /** Name of the environment variable. */
  readonly variable: string
  /** Headers for the proxy, with its password. A function, so that printing the object does not show them. */
  headers(): Record<string, string>
}

/** Entry of NO_PROXY with which loopback uses the proxy too, as in Chromium. */
const PROXY_LOOPBACK = '<-loopback>'

/** Returns the proxy for an http, https, ws or wss URL, if any. @throws RangeError if its variable is invalid. */
export const chooseProxy = (url: string, variables: ProxyVariables): ProxyChoice | undefined => {
  const isSecure = /^(?:https|wss):/i.test(url)
  const proxy = setting(variables, isSecure ? 'https_proxy' : 'http_proxy')
  if (proxy === undefined) return undefined
  const { hostname, port } = new URL(url)
  const host = hostname.replace(/\.$/, '')
  const entries = (setting(variables, 'no_proxy')?.text ?? '').toLowerCase().split(/[\s,;]+/)
  if (isLoopback(host) && !entries.includes(PROXY_LOOPBACK)) return undefined
  if (entries.some((entry) => covers(entry, host, port || (isSecure ? '443' : '80')))) return undefined
  const parsed = parseHttpUrl(proxy.text, { defaultScheme: 'http', allowCredentials: true, field: proxy.variable })
  if (!parsed.ok) throw new RangeError(parsed.message)
  const { origin, credentials } = parsed.value
  return {
    origin,
    variable: proxy.variable,
    headers: () =>
      credentials === undefined ? {} : { 'proxy-authorization': `Basic ${base64(unescaped(credentials))}` },
  }
}

/** The name in lowercase wins, as in curl. */
const setting = (variables: ProxyVariables, name: string): { variable: string; text: string } | undefined =>
  [name, name.toUpperCase()]
    .map((variable) => ({ variable, text: variables[variable]?.trim() ?? '' }))
    .find(({ text }) => text !== '')

/** Unlike `decodeURIComponent`, keeps a percent sign that escapes nothing. */
const unescaped = (text: string): Uint8Array =>
  Uint8Array.from(
    text.split(/%([0-9a-f]{2})/i).flatMap((part, at) => (at % 2 === 1 ? [Number.parseInt(part, 16)] : [...utf8(part)])),
  )

export const isLoopback = (host: string): boolean =>
  /(?:^|\.)localhost$/.test(host) || /^(?:127\.|::1$|0\.0\.0\.0$|::$)/.test(parseIp(host)?.address ?? '')

/** An entry is `*`, a domain with its subdomains, an address or a network. Domains and addresses may have a port. */
const covers = (entry: string, host: string, port: string): boolean => {
  if (entry === '*') return true
  const [, name = entry, entryPort = port] = /^(\[.*\]|[^:]*):(\d+)$/.exec(entry) ?? []
  if (entryPort !== port) return false
  const ip = parseIp(host)
  if (ip === undefined) {
    const domain = name.replace(/^\*?\.|\.$/g, '')
    return domain !== '' && (host === domain || host.endsWith(`.${domain}`))
  }
  const [, address = name, length = '128'] = /^(.*)\/(\d+)$/.exec(name) ?? []
  const network = parseIp(address)
  return network?.family === ip.family && bitsOf(ip).startsWith(bitsOf(network).slice(0, Number(length)))
}

const bitsOf = ({ address, family }: IpAddress): string => {
  const binary = (parts: readonly string[], radix: number, width: number): string =>
    parts.map((part) => Number.parseInt(part, radix).toString(2).padStart(width, '0')).join('')
  if (family === 4) return binary(address.split('.'), 10, 8)
  const [head = '', tail = ''] = address.split('::').map((half) => binary(half.match(/\w+/g) ?? [], 16, 16))
  return head.padEnd(128 - tail.length, '0') + tail
}
