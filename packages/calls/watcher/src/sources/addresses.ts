/** Reads the URLs of a service. A secret in one of them goes only to the server: the record gets the rest. */
import { unescape as unescaped } from 'node:querystring'
import { HIDDEN_PART, type Hiding, isSecretName, looksRandom, parseHttpUrl, splitUrl } from '@rollcall/protocol'
import { type Members, ServiceError } from './members.ts'

export interface Address {
  /** Where the watcher sends its requests. It has no login. */
  readonly whole: string
  /** What may be published. */
  readonly open: string | undefined
  /** The login of the URL, as a value of the header Authorization. */
  readonly authorization: string | undefined
  /** Its password, and the values of the variables that stand for a secret. */
  readonly secrets: readonly string[]
}

/** @param login `user:password`, as a URL has it. */
export const basicLogin = (login: string): string =>
  `Basic ${Buffer.from(unescaped(login.includes(':') ? login : `${login}:`)).toString('base64')}`

/** Only `HOST:PORT` gets a scheme: without a port, https is as likely as http. */
export const withScheme = (text: string): string => {
  const port = /^[^/]*:(\d+)(?:\/|$)/.exec(text)?.[1]
  return port === undefined ? text : `${port === '443' ? 'https' : 'http'}://${text}`
}

const START = /^(?:\w+:\/\/)?[^/?#]*/
/** A variable often has a whole URL, which callers need up to its usual end. */
const USUAL_SEGMENT = /^(?:mcp|sse|a2a|api|v\d+)$/

/** Returns what stands for the value of a variable in the public URL. Host and port stay, because DNS and proxies need them. */
const shownOf = (name: string, value: string, before: string, hiding: Hiding): string => {
  if (isSecretName(name)) return HIDDEN_PART
  if (hiding === 'evident') return value
  const start = value.slice(0, Math.max(0, (START.exec(before + value)?.[0].length ?? 0) - before.length))
  // The host name of a container looks random too.
  const isPartOfName = start !== '' && !/[.:]/.test(start) && !/host/i.test(name)
  if (isPartOfName && looksRandom(start)) return HIDDEN_PART
  return (
    start + value.slice(start.length).replace(/[^/?&#]+/g, (part) => (USUAL_SEGMENT.test(part) ? part : HIDDEN_PART))
  )
}

/** Returns undefined if the member or one of its variables is not set. @throws ServiceError */
export const addressIn = (
  entry: Members,
  member: string,
  {
    text = entry.text(member),
    hiding = 'doubtful',
  }: { readonly text?: string | undefined; readonly hiding?: Hiding } = {},
): Address | undefined => {
  const expanded = text && entry.expand(text)
  if (text === undefined || expanded === undefined) return undefined
  const url = withScheme(expanded)
  const parsed = parseHttpUrl(url, { field: 'the URL', ofEntity: true, allowCredentials: true })
  const parts = splitUrl(url, hiding)
  if (!parsed.ok || parts === undefined) {
    // The message of the parser may quote a host or a port that came from a variable.
    const why = parsed.ok || expanded !== text ? 'is not an http or https URL' : parsed.message.replace('the URL ', '')
    throw new ServiceError(member, `${member} ${why}`)
  }
  const scheme = url.slice(0, url.length - expanded.length)
  const secrets: string[] = []
  const masked = entry.expand(text, (name, value, before) => {
    const shown = shownOf(name, value, before, hiding)
    if (shown === HIDDEN_PART) secrets.push(value)
    return shown
  })
  const { whole, login } = parts
  return {
    whole,
    open: splitUrl(scheme + masked, hiding)?.open,
    authorization: login === undefined ? undefined : basicLogin(login),
    secrets: login === undefined ? secrets : [...secrets, login.slice(login.indexOf(':') + 1)],
  }
}
