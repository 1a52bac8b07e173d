/** The parser for URLs in flags, settings and fields. It accepts only what every HTTP client reads alike. */

import { fail, ok, type Result } from '../errors/result.ts'
import { quoteText } from '../text/user-text.ts'
import { isHostName, isUnspecified } from './address.ts'

export interface HttpUrl {
  /** The normalized URL. It never has credentials. */
  readonly href: string
  /** Scheme, host and port, as browsers send them in the Origin header. */
  readonly origin: string
  readonly scheme: 'http' | 'https'
  /** A name in lowercase ASCII or an IP address, without brackets. */
  readonly host: string
  /** The port of the scheme if the URL has none. */
  readonly port: number
  readonly path: string
  /** Empty, or with its `?`. */
  readonly query: string
  /** Empty, or with its `#`. */
  readonly fragment: string
  /** `user:password`, percent-encoded. Present only with `allowCredentials`. */
  readonly credentials?: string
}

export interface UrlOptions {
  /** Scheme of a text that has none, such as `localhost:8081`. */
  readonly defaultScheme?: 'http' | 'https'
  /** For the URL of a proxy. */
  readonly allowCredentials?: boolean
  /**
   * Also accepts what only some callers can use: the host `0.0.0.0` or `[::]`, a short form of IPv4, an empty port, and
   * spaces after the host.
   */
  readonly ofEntity?: boolean
  /** Subject of the message, such as the name of a field or flag. */
  readonly field?: string
}

type Part = 'origin' | 'hostname' | 'port' | 'pathname' | 'search' | 'hash' | 'username' | 'password'
// Available in browsers and Node.js, as the declarations in text.ts are.
declare const URL: new (text: string) => Record<Part, string>

const SCHEME = /^([a-z][a-z0-9+.-]*):\/\//i
const AUTHORITY = /^[^/?#]*/
const HOST_PORT = /^(\[[^\]]*\]|[^:]*)(?::(.*))?$/
/** Longer hosts do not reach the URL parser, which takes 0.3 ms to reject one. */
const HOST_CHARS_MAX = 512

/** Asking `URL.canParse` first would parse each valid URL twice. */
const partsOf = (text: string): Record<Part, string> | undefined => {
  try {
    return new URL(text)
  } catch {
    return undefined
  }
}

/** Parses an http or https URL that a client can connect to. No message contains a password. */
export const parseHttpUrl = (text: string, options: UrlOptions = {}): Result<HttpUrl> => {
  const { field } = options
  const invalid = (what: string): Result<never> =>
    fail('validation_failed', `${field ?? 'the URL'} ${what}`, field === undefined ? undefined : { field })
  const trimmed = text.trim()
  if (trimmed === '') return invalid('is empty')
  const written = SCHEME.exec(trimmed)
  const scheme = written?.[1]?.toLowerCase() ?? (/^https?:?\//i.test(trimmed) ? undefined : options.defaultScheme)
  if (scheme !== 'http' && scheme !== 'https')
    return invalid('is not an http or https URL: it must start with http:// or https://')
  const rest = trimmed.slice(written?.[0].length ?? 0)
  const authority = AUTHORITY.exec(rest)?.[0] ?? ''
  const hasCredentials = withoutCredentials(trimmed) !== trimmed
  if (hasCredentials && options.allowCredentials !== true)
    return invalid('has a user name or password, which others would see; remove the part before the @')
  if (hasCredentials && !authority.includes('@'))
    return invalid('has a password with /, ? or #; write them as %2F, %3F and %23')
  const checked = options.ofEntity ? authority + rest.slice(authority.length).replaceAll(' ', '') : rest
  if (/[\s\p{Cc}\p{Bidi_Control}]/u.test(checked)) return invalid('has a space or a control character')
  if (authority.includes('\\')) return invalid('has a backslash in its host')
  // A part of a text with an @ may be a part of a password.
  const shown = (part: string): string => (rest.includes('@') ? '' : ` ${quoteText(part)}`)
  const [, host = '', writtenPort] = HOST_PORT.exec(authority.slice(authority.lastIndexOf('@') + 1)) ?? []
  const port = options.ofEntity && writtenPort === '' ? undefined : writtenPort
  if (port?.includes(':') && /^[0-9a-f:.]*$/i.test(host + port))
    return invalid('has an IPv6 address without brackets; write it as in http://[::1]:5000')
  if (host === '') return invalid('has no host')
  if (port !== undefined && !(/^\d{1,5}$/.test(port) && Number(port) >= 1 && Number(port) <= 65_535))
    return invalid(`has the port${shown(port)}, which is not a number from 1 to 65535${variableHint(port)}`)
  const url = host.length <= HOST_CHARS_MAX ? partsOf(`${scheme}://${rest}`) : undefined
  // URL parsers disagree about short forms of IPv4, such as 127.1 and 5000.
  const isShortIp = url !== undefined && /^[\d.]+$/.test(url.hostname) && url.hostname !== host
  // A port without a host, as in http://5000, reads as an address in 0.0.0.0/8, which leads nowhere.
  const isTolerated = options.ofEntity === true && !/^0\.(?!0\.0\.0$)/.test(url?.hostname ?? '')
  if (url === undefined || (isShortIp && !isTolerated) || !(url.hostname.startsWith('[') || isHostName(url.hostname)))
    return invalid(`has the host${shown(host)}, which is neither a name nor an IP address${variableHint(host)}`)
  const name = url.hostname.replace(/^\[|\]$/g, '')
  if (isUnspecified(name) && options.ofEntity !== true) return invalid(onlyListens(url.hostname))
  return ok({
    href: url.origin + url.pathname + url.search + url.hash,
    origin: url.origin,
    scheme,
    host: name,
    port: port === undefined ? (scheme === 'http' ? 80 : 443) : Number(port),
    path: url.pathname,
    query: url.search,
    fragment: url.hash,
    ...(hasCredentials ? { credentials: `${url.username}:${url.password}` } : {}),
  })
}

/** Returns what keeps some clients from using a URL, or undefined. */
export const urlWarning = (text: string, field: string): string | undefined => {
  if (parseHttpUrl(text).ok) return undefined
  // The parser stops at the first problem, so it also gets the URL without its credentials, its path and its port.
  const shown = withoutCredentials(text)
  const origin = /^[^/]*\/\/[^/?#]*/.exec(shown)?.[0] ?? shown
  const problems = [text, shown, origin, origin.replace(/:\d*$/, '')].flatMap((part) => {
    const url = parseHttpUrl(part, { field })
    return url.ok ? [] : url.message
  })
  return problems.length === 0 ? undefined : [...new Set(problems)].join('; ')
}

const onlyListens = (host: string): string =>
  `has the host ${host}, on which a server listens; use an address that callers can reach`

/** Returns a warning if the host of a valid URL is `0.0.0.0` or `[::]`. */
export const unspecifiedHostWarning = (text: string, field: string): string | undefined => {
  // Lists ask this for each entity, and parsing takes longer than the rest of its JSON.
  if (!/^https?:\/\/[0[]/i.test(text)) return undefined
  const url = parseHttpUrl(text, { ofEntity: true })
  if (!url.ok || !isUnspecified(url.value.host)) return undefined
  return `${field} ${onlyListens(new URL(url.value.origin).hostname)}`
}

const variableHint = (part: string): string => (/[$%{]/.test(part) ? '; a variable was not expanded' : '')

/** Removes user name and password from a URL of any scheme or none, even from an invalid one. */
export const withoutCredentials = (text: string): string => {
  if (!text.includes('@')) return text
  const start = /^\s*(?:[a-z][a-z0-9+.-]*:\/+)?/i.exec(text)?.[0].length ?? 0
  const authority = AUTHORITY.exec(text.slice(start))?.[0] ?? ''
  if (authority.includes('@')) return text.slice(0, start) + text.slice(start + authority.lastIndexOf('@') + 1)
  // What looks like an invalid port is the start of a password with an unescaped slash.
  const port = HOST_PORT.exec(authority)?.[2]
  return port === undefined || /^\d+$/.test(port) ? text : text.slice(0, start) + text.slice(text.lastIndexOf('@') + 1)
}
