/** Keeps secrets out of what `import` writes. In doubt a value is secret: a variable then stands for it. */
import { unescape as unescaped } from 'node:querystring'
import type { Json, JsonObject } from '@rollcall/protocol'
import { isSecretName } from '@rollcall/watcher/file'
import type { Draft } from './found.ts'
import { Variables } from './variables.ts'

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

/** Parameters that select what a server offers. */
const PLAIN_PARAMETER = /^(?:transport|tools|toolsets?|features|read_?only|(?:api-)?version)=[\w,.-]*$/i
const PLAIN_HEADER = /^(?:accept|host|connection|content-type|user-agent|x-mcp-(?:toolsets|tools|readonly))$/i

export const setHeaders = (draft: Draft, headers: JsonObject, variables: Variables = Variables.NONE): void => {
  const entries = Object.entries(headers).map(([name, given]) => {
    const text = [given ?? ''].flat().join(', ').trim()
    const [, scheme = '', rest = ''] = /^((?:Bearer|Basic|Token) +)?(.*)$/s.exec(text) ?? []
    const variable = variables.nameIn(rest)
    if (variable !== undefined) return [name, `${scheme}\${${variable}}`]
    if (PLAIN_HEADER.test(name) && !/[${]/.test(text)) return [name, text]
    return [name, draft.variableFor(`the value of the header ${name}`, name, variables.resolved(text) || undefined)]
  })
  if (entries.length > 0)
    draft.members.headers = { ...(draft.members.headers as JsonObject | undefined), ...Object.fromEntries(entries) }
}

/** @param login as a URL has it. */
const setLogin = (draft: Draft, login: string | undefined, variables: Variables): void => {
  if (login === undefined) return
  const known = variables.resolved(login.includes(':') ? login : `${login}:`)
  const value = known === undefined ? undefined : `Basic ${Buffer.from(unescaped(known)).toString('base64')}`
  const Authorization = draft.variableFor('the value of the header Authorization', 'Authorization', value)
  draft.members.headers = { Authorization }
}

/** Sets `url` to the public part of a URL. If that is not all, `connect` names a variable for the whole. */
export const setUrl = (draft: Draft, text: string, variables: Variables = Variables.NONE): void => {
  const parts = partsOf(text)
  if (parts === undefined) {
    draft.skipped = 'its URL is not an http or https URL'
    return
  }
  draft.members.url = parts.open
  setLogin(draft, parts.login, variables)
  const whole = variables.resolved(parts.whole)
  draft.identity = parts.isWhole ? undefined : (whole ?? parts.whole)
  if (!parts.isWhole) draft.members.connect = draft.variableFor('the whole URL, which may hold a secret', 'URL', whole)
}

/** Returns the URL of a check, or a variable for it. */
export const checkUrl = (draft: Draft, text: string): Json | undefined => {
  const parts = partsOf(text)
  setLogin(draft, parts?.login, Variables.NONE)
  return parts?.isWhole === false ? draft.variableFor('the URL of the check', 'CHECK', parts.whole) : parts?.open
}

interface UrlParts {
  /** Undefined if the host is a reference. */
  readonly open: string | undefined
  /** Without the login. */
  readonly whole: string
  readonly isWhole: boolean
  readonly login: string | undefined
}

const partsOf = (text: string): UrlParts | undefined => {
  const written = text.trim().replace(/^(?=[\w.-]+:\d+(?:\/|$))/, 'http://')
  // The default of a whole URL or of its start is an address. Others may be secrets.
  const shown = written.replace(/^\$\{\w+:-(https?:[^}]*)\}/i, '$1').replace(/:\$\{\w+:-(\d+)\}/, ':$1')
  const match = /^(https?:\/\/)(?:([^/?#]*)@)?([^/?#]*)([^?#]*)(?:\?([^#]*))?/i.exec(shown)
  if (match === null)
    return /^[${]/.test(written) ? { open: undefined, whole: written, isWhole: false, login: undefined } : undefined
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
    login,
  }
}
