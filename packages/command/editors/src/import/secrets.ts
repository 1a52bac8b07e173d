/** Keeps secrets out of what `import` writes. In doubt a value is secret: a variable then stands for it. */
import { isSecretName, type Json, type JsonObject, KNOWN_TOKEN, splitUrl } from '@rollcall/protocol'
import { basicLogin } from '@rollcall/watcher/file'
import type { Draft } from './found.ts'
import { Variables } from './variables.ts'

export const mayBeSecret = (name: string, value: string): boolean =>
  isSecretName(name) || KNOWN_TOKEN.test(value) || /\/\/[^/\s]*:[^/\s]*@/.test(value)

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
  const known = variables.resolved(login)
  const value = known === undefined ? undefined : basicLogin(known)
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
  const parts = splitUrl(shown.replace(/#.*/s, '').replace(/(?<=^https?:\/\/(?:[^/]*@)?)0\.0\.0\.0\b/i, '127.0.0.1'))
  if (parts !== undefined) return { ...parts, isWhole: parts.hidden.length === 0 }
  return /^[${]/.test(written) ? { open: undefined, whole: written, isWhole: false, login: undefined } : undefined
}
