/** Decides which parts of a URL may be secret. Watchers, `import`, `register` and `doctor` all ask here, so that they agree. */
import { isJsonObject, type Json, type JsonObject } from '../encoding/canonical-json.ts'

/** Tokens that name their issuer. */
export const KNOWN_TOKEN: RegExp =
  /\b(?:(?:sk|pk|rk)[-_](?=[\w-]*\d)|gh[pousr]_|github_pat_|glpat-|xox[a-z]-|AKIA|AIza|eyJ|rcc_)[\w.-]{16,}/

/** Takes the name of a variable, an option, a header or a parameter. */
export const isSecretName = (name: string): boolean =>
  /secret|passw|passphrase|credential|api_?key|(?:^|[^a-z])(?:\w*token|key|pat|pwd|pass|auth|authorization|bearer|cookie|sig|signature|dsn|jwt)$/i.test(
    name.replace(/([a-z])([A-Z])/g, '$1_$2'),
  )

const UUID = /[\da-f]{8}(?:-[\da-f]{4}){3}/i

export const looksRandom = (word: string): boolean =>
  KNOWN_TOKEN.test(word) ||
  UUID.test(word) ||
  (word.length >= 16 && (word.match(/\d+|[a-z][A-Z]/g) ?? []).length >= 3) ||
  (word.match(/[^\W_]{12,}/g) ?? []).some((run) => run.length >= 24 || /\d/.test(run))

/** Stands in a URL for a part that is known to be secret, such as the value of a variable. */
export const HIDDEN_PART = `\${}`

export interface UrlParts {
  /** What may be published. It is the URL as it was written if that hides nothing, and undefined if even its host is secret. */
  readonly open: string | undefined
  /** The URL without its login. */
  readonly whole: string
  /** `user:password`, as the URL has it. */
  readonly login: string | undefined
  /** The parts that `open` lacks. `place` names one without its value, and `name` is that of a parameter. */
  readonly hidden: readonly { readonly place: string; readonly name?: string; readonly value: string }[]
}

/**
 * - `doubtful`: all that may be a secret is hidden, which includes ids in the path and most of the query.
 * - `evident`: for a URL that its owner has written only for callers. Just what is marked as a secret is hidden.
 */
export type Hiding = 'doubtful' | 'evident'

const PARTS = /^(https?:\/\/)(?:([^/?#]*)@)?([^/?#]*)([^?#]*)(?:\?([^#]*))?(?:#(.*))?$/is
/** Parameters that select what a server offers. */
const PLAIN_PARAMETER = /^(?:transport|tools|toolsets?|features|read_?only|(?:api-)?version)=[\w,.-]*$/i
const BEFORE_SECRET = /^(?:s|(?:.*[^a-z]|api|access)?keys?|.*(?:token|secret)s?)$/i
/** Such as `{api_key}`, with which a `server.json` says where the caller's own key goes. */
const PLACEHOLDER = /^(?:\$?\{[\w:.-]+\}|<[^<>]+>|)$/
const NAME_CHARS_MAX = 40

const isSecretSegment = (segment: string, before: string, hiding: Hiding): boolean => {
  const followsMark = BEFORE_SECRET.test(before) && !/^(?:mcp|sse|)$/.test(segment)
  if (hiding === 'doubtful') return followsMark || /[${=;]/.test(segment) || looksRandom(segment)
  const hasParameter = segment.split(';').some((part) => part.includes('=') && isSecretParameter(part, hiding))
  const isLikeKey = looksRandom(segment) || (segment.length >= 12 && /\d/.test(segment))
  return segment.includes(HIDDEN_PART) || KNOWN_TOKEN.test(segment) || hasParameter || (followsMark && isLikeKey)
}

const pairOf = (parameter: string): { readonly name: string; readonly value: string } => {
  const at = parameter.indexOf('=')
  return { name: parameter.slice(0, Math.max(0, at)), value: parameter.slice(at + 1) }
}

const isSecretParameter = (parameter: string, hiding: Hiding): boolean => {
  if (PLAIN_PARAMETER.test(parameter)) return false
  if (hiding === 'doubtful') return true
  const { name, value } = pairOf(parameter)
  if (PLACEHOLDER.test(value)) return false
  return isSecretName(name) || value.includes(HIDDEN_PART) || (looksRandom(value) && !UUID.test(value))
}

const hiddenParameter = (parameter: string): UrlParts['hidden'][number] => {
  const { name, value } = pairOf(parameter)
  // A key in Base64 that stands alone ends with `=`, and would pass for a name.
  const isName = /^[\w.-]+$/.test(name) && name.length <= NAME_CHARS_MAX && !looksRandom(name) && /[^=]/.test(value)
  return isName ? { place: `the parameter ${name}`, name, value } : { place: 'the query', value: parameter }
}

/** Returns undefined for a text that is no http or https URL. */
export const splitUrl = (text: string, hiding: Hiding = 'doubtful'): UrlParts | undefined => {
  const match = PARTS.exec(text)
  if (match === null) return undefined
  const [, scheme = '', login, host = '', path = '', query = '', fragment = ''] = match
  const whole = scheme + text.slice(scheme.length + (login === undefined ? 0 : login.length + 1))
  const segments = path.split('/')
  const secretAt = segments.map((segment, at) => isSecretSegment(segment, segments[at - 1] ?? '', hiding))
  const parameters = query.split('&').filter((one) => one !== '')
  const plain = parameters.filter((one) => !isSecretParameter(one, hiding))
  const inFragment = fragment.split('&').filter((one) => one !== '' && isSecretParameter(one, 'evident'))
  const hasHost = hiding === 'doubtful' ? !/[${]/.test(host) : !host.includes(HIDDEN_PART)
  const hidden = [
    ...(hasHost ? [] : [{ place: 'the host', value: host }]),
    ...segments.filter((_, at) => secretAt[at]).map((value) => ({ place: 'the path', value })),
    ...[...parameters.filter((one) => !plain.includes(one)), ...inFragment].map(hiddenParameter),
  ]
  if (hidden.length === 0) return { open: whole, whole, login, hidden }
  const cut = secretAt.indexOf(true)
  const start = cut < 0 ? path : `${segments.slice(0, cut).join('/')}/`
  const open = scheme + host + start + (plain.length > 0 ? `?${plain.join('&')}` : '')
  return { open: hasHost ? open : undefined, whole, login, hidden }
}

export interface OpenFields<T> {
  readonly fields: T
  /** Says where each secret was, as in `the parameter api_key of entity_url`. */
  readonly places: readonly string[]
}

const FIELDS_WITH_URLS = ['entity_url', 'service_endpoint', 'openapi_url', 'labels', 'server_json'] as const

type WithUrls = { readonly [field in (typeof FIELDS_WITH_URLS)[number]]?: Json | undefined }

/** Takes the evident secrets out of all URLs among the fields of a record. */
export const withOpenUrls = <T extends WithUrls>(fields: T): OpenFields<T> => {
  const places = new Set<string>()
  const opened = (value: Json | undefined, field: string): Json | undefined => {
    if (Array.isArray(value)) return value.map((item: Json) => opened(item, field) ?? null)
    if (isJsonObject(value))
      return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, opened(one, field)])) as JsonObject
    const parts = typeof value === 'string' ? splitUrl(value, 'evident') : undefined
    if (parts === undefined) return value
    if (parts.login !== undefined) places.add(`the login of ${field}`)
    for (const { place } of parts.hidden) places.add(`${place} of ${field}`)
    return parts.open ?? ''
  }
  const present = FIELDS_WITH_URLS.filter((field) => fields[field] !== undefined)
  const changed = Object.fromEntries(present.map((field) => [field, opened(fields[field], field)]))
  return { fields: { ...fields, ...changed }, places: [...places] }
}

/** Marks a record whose URL once showed a key that its watcher still uses. The value tells the watcher which key that is. */
export const PUBLISHED_KEY_LABEL = 'rollcall.published_key'
