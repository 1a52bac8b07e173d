/** Keeps secrets out of what `import` writes. In doubt a value is secret: a variable then stands for it. */
import { unescape as unescaped } from 'node:querystring'
import type { Json, JsonObject } from '@rollcall/protocol'
import type { Environment } from '../local/home.ts'
import type { Draft } from './found.ts'

export const isSecretName = (name: string): boolean =>
  /secret|passw|passphrase|credential|api_?key|(?:^|[^a-z])(?:\w*token|key|pat|pwd|pass|auth|authorization|bearer|cookie|sig|signature|dsn|jwt)$/i.test(
    name.replace(/([a-z])([A-Z])/g, '$1_$2'),
  )

/** Tokens that name their issuer. */
export const KNOWN_TOKEN =
  /\b(?:(?:sk|pk|rk)[-_](?=[\w-]*\d)|gh[pousr]_|github_pat_|glpat-|xox[a-z]-|AKIA|AIza|eyJ)[\w.-]{16,}/

const looksRandom = (word: string): boolean =>
  KNOWN_TOKEN.test(word) ||
  /[\da-f]{8}(?:-[\da-f]{4}){3}/i.test(word) ||
  (word.length >= 16 && (word.match(/\d+|[a-z][A-Z]/g) ?? []).length >= 3) ||
  /[^\W_]{24}|(?=[^\W_]*\d)[^\W_]{12}/.test(word)

export const mayBeSecret = (name: string, value: string): boolean =>
  isSecretName(name) || KNOWN_TOKEN.test(value) || /\/\/[^/\s]*:[^/\s]*@/.test(value)

/** References as editors write them: NAME, env:NAME or input:NAME in braces after a dollar sign, and a default. */
const REFERENCE = /\$\{(?:(\w+):(?!-))?([\w.-]+)(?::-([^}]*))?\}/g
const ONLY_REFERENCE = /^((?:Bearer|Basic|Token) +)?\$(?:\{(?:env:)?(\w+)\}|([A-Z_][A-Z\d_]*))$/
/** Parameters that select what a server offers. */
const PLAIN_PARAMETER = /^(?:transport|tools|toolsets?|features|read_?only|(?:api-)?version)=[\w,.-]*$/i
const PLAIN_HEADER = /^(?:accept|content-type|user-agent|x-mcp-(?:toolsets|tools|readonly))$/i

/** Returns the text as the editor would use it, or undefined if only the editor knows a part. */
export const resolved = (text: string, environment: Environment): string | undefined => {
  let isWhole = true
  const value = text.replace(REFERENCE, (_, scope: string | undefined, name: string, fallback: string | undefined) => {
    const part = scope === undefined || scope === 'env' ? (environment[name] ?? fallback) : undefined
    isWhole &&= part !== undefined
    return part ?? ''
  })
  return isWhole ? value : undefined
}

export const setHeaders = (draft: Draft, headers: JsonObject, environment: Environment): void => {
  for (const [name, given] of Object.entries(headers)) {
    const text = String(given ?? '').trim()
    const [, scheme = '', braced, bare] = ONLY_REFERENCE.exec(text) ?? []
    const variable = braced ?? bare
    const hidden = (): string =>
      draft.variableFor(`the value of the header ${name}`, name, resolved(text, environment) || undefined)
    const value = variable === undefined ? (PLAIN_HEADER.test(name) ? text : hidden()) : `${scheme}\${${variable}}`
    draft.members.headers = { ...(draft.members.headers as JsonObject | undefined), [name]: value }
  }
}

/** Sets `url` to the public part of a URL. If that is not all, `connect` names a variable for the whole. */
export const setUrl = (draft: Draft, text: string, environment: Environment): void => {
  const parts = partsOf(text)
  if (parts === undefined) {
    draft.skipped = 'its URL is no http or https URL'
    return
  }
  draft.members.url = parts.open
  if (parts.login !== undefined) setHeaders(draft, { Authorization: `Basic ${parts.login}` }, environment)
  if (!parts.isWhole)
    draft.members.connect = draft.variableFor(
      'the whole URL, which may hold a secret',
      'URL',
      resolved(parts.whole, environment),
    )
}

/** Returns the URL of a check, or a variable for it. */
export const checkUrl = (draft: Draft, text: string): Json | undefined => {
  const parts = partsOf(text)
  if (parts?.login !== undefined) setHeaders(draft, { Authorization: `Basic ${parts.login}` }, {})
  return parts?.isWhole === false ? draft.variableFor('the URL of the check', 'CHECK', parts.whole) : parts?.open
}

interface UrlParts {
  /** Undefined if the host is a reference. */
  readonly open: string | undefined
  /** Without the login. */
  readonly whole: string
  readonly isWhole: boolean
  /** In base64. */
  readonly login: string | undefined
}

const partsOf = (text: string): UrlParts | undefined => {
  const written = text.trim().replace(/^(?=[\w.-]+:\d+(?:\/|$))/, 'http://')
  // The default of a whole URL or of its start is an address. Others may be secrets.
  const shown = written.replace(/^\$\{\w+:-(https?:[^}]*)\}/i, '$1').replace(/:\$\{\w+:-(\d+)\}/, ':$1')
  const match = /^(https?:\/\/)(?:([^/?#]*)@)?([^/?#]*)([^?#]*)(?:\?([^#]*))?/i.exec(shown)
  if (match === null)
    return written.startsWith('$') ? { open: undefined, whole: written, isWhole: false, login: undefined } : undefined
  const [, scheme = '', login, host = '', path = '', query = ''] = match
  const segments = path.split('/')
  const cut = segments.findIndex(
    (segment, at) =>
      /[${=;]/.test(segment) ||
      looksRandom(segment) ||
      (/^(?:s|.*(?:key|token|secret)s?)$/i.test(segments[at - 1] ?? '') && !/^(?:mcp|sse|)$/.test(segment)),
  )
  const parameters = query.split('&').filter((one) => one !== '')
  const plain = parameters.filter((one) => PLAIN_PARAMETER.test(one))
  const start = scheme + host.replace(/^0\.0\.0\.0\b/, '127.0.0.1')
  const rest =
    (cut < 0 ? path : `${segments.slice(0, cut).join('/')}/`) + (plain.length > 0 ? `?${plain.join('&')}` : '')
  const hasHost = !/[${]/.test(host)
  return {
    open: hasHost ? start + rest : undefined,
    whole: `${start}${path}${query === '' ? '' : `?${query}`}`,
    isWhole: hasHost && cut < 0 && plain.length === parameters.length,
    login:
      login === undefined
        ? undefined
        : Buffer.from(unescaped(login.includes(':') ? login : `${login}:`)).toString('base64'),
  }
}
