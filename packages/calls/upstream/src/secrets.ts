/** A server may repeat its arguments, variables or keys, as in the default of a parameter. Records reach every reader. */
import { unescape as unescaped } from 'node:querystring'
import { cutText, isSecretName, KNOWN_TOKEN, looksRandom, splitUrl } from '@rollcall/protocol'
import { hideSecrets } from './secret-forms.ts'
import type { Environment, HeaderMap, RequestOptions } from './types.ts'

/** Such as `eu-central-1` and `gpt-4o-mini`, which a schema may offer as a choice. */
const isPlainName = (text: string): boolean =>
  text.includes('-') && text.split(/[-.]/).every((word) => /^(?:[a-z]+\d?|\d{1,4}|[a-z\d]{1,3})$/.test(word))

export const likelySecrets = (command: readonly string[], variables: Environment): readonly string[] => {
  const named = namedSecrets(command, variables)
  return [...command.slice(1).map((word) => word.replace(/^--?[\w-]+=/, '')), ...Object.values(variables)].flatMap(
    (text = '') => (text.length >= 12 && /\d/.test(text) && (named.includes(text) || !isPlainName(text)) ? [text] : []),
  )
}

type NamedValue = readonly [name: string, text: string]

/** The name of an argument is the option before it. */
const namedValues = (command: readonly string[], variables: Environment): readonly NamedValue[] =>
  [
    ...command.map((word, at) => /^([\w-]+)=(.*)$/s.exec(word)?.slice(1) ?? [command[at - 1], word]),
    ...Object.entries(variables),
  ].map(([name = '', text = '']) => [name, text])

const passwordInUrl = (text: string): string => /\/\/[^/\s:]*:([^/\s]*)@/.exec(text)?.[1] ?? ''

/** For logs and errors. A password may be a plain word such as `postgres`, which a description has to keep. */
export const namedSecrets = (command: readonly string[] = [], variables: Environment = {}): readonly string[] =>
  namedValues(command, variables)
    .flatMap(([name, text]) => [isSecretName(name) ? text : '', passwordInUrl(text)])
    .filter(({ length }) => length >= 4)

/** Returns the values of headers, and their longer parts, such as the token after `Bearer`. */
export const headerSecrets = (headers: Readonly<Record<string, string>>): readonly string[] =>
  Object.entries(headers)
    .filter(([name]) => name.toLowerCase() !== 'host')
    .flatMap(([, value]) => [
      value,
      ...[...value.split(/[\s;,=]+/), passwordIn(value)].filter((part) => part.length > 7),
    ])
    .filter(Boolean)

/** Many APIs take their key as the user of a basic login, with an empty password. */
const passwordIn = (header: string): string => {
  const login = Buffer.from(/^Basic +(\S+)$/i.exec(header)?.[1] ?? '', 'base64').toString()
  return login.slice(login.indexOf(':') + 1) || login.slice(0, -1)
}

/** A shorter value, such as `true`, would hide ordinary words. */
const KEY_CHARS_MIN = 8

/** Returns the forms in which a server may repeat a part of its URL. */
const spellingsOf = (part: string): readonly string[] => [
  ...new Set([part, unescaped(part), encodeURI(part.toWellFormed())]),
]

/** Returns all values that a URL hides. They are for causes and errors, which can spare an ordinary word. */
export const hiddenInUrl = (url: string): readonly string[] =>
  (splitUrl(url)?.hidden ?? []).flatMap(({ value }) => (value.length >= 4 ? spellingsOf(value) : []))

/**
 * Returns the keys in the URLs and headers of a server, which it may repeat in its description. Unlike `hiddenInUrl`, it leaves out
 * values such as the `production` of `?env=production`, which a description has to keep.
 * @param known values that are secret wherever they stand.
 */
export const likelyKeys = (
  urls: readonly string[],
  headers: HeaderMap,
  known: readonly string[],
): readonly string[] => {
  const isKey = (name: string, value: string): boolean =>
    isSecretName(name) || (/\d/.test(value) && !isPlainName(value)) || /^[^\W_]{24,}$/.test(value)
  const inUrls = urls
    .flatMap((url) => splitUrl(url)?.hidden ?? [])
    .filter(({ name, value }) => name === undefined || isKey(name, value))
  const inHeaders = Object.entries(headers).filter(([name, value]) => isSecretName(name) || looksRandom(value))
  const all = [
    ...[...inUrls.map(({ value }) => value), ...known].flatMap(spellingsOf),
    ...headerSecrets(Object.fromEntries(inHeaders)),
  ]
  return [...new Set(all)].filter(({ length }) => length >= KEY_CHARS_MIN)
}

/** Such as `postgres`, a usual password and also a usual word. */
export const isNoWord = (text: string): boolean => text.length >= 16 || (text.length >= 8 && /[^a-z ]/i.test(text))

/** Base64 can begin with a slash too, but has no dot. */
const isPath = (text: string): boolean => /^(?:[~.]{0,2}\/|[a-z]:\\).*\./i.test(text)

/** As in `SORT_KEY=created_at`. */
const isKeyOfData = ([name, text]: NamedValue): boolean =>
  /key$/i.test(name) && !/api|access|auth|private|secret/i.test(name) && /^[a-z_-]{1,23}$/i.test(text)

/** A result is wrong without the ids and names that it refers to, so a value without a secret name must be long and random. */
const isKeyOfProgram = ([name, text]: NamedValue): boolean => {
  if (isSecretName(name)) return isNoWord(text) && !isPath(text) && !isKeyOfData([name, text])
  if (!/^[\w+.-]+={0,2}$/.test(text)) return false
  const isId = /(?:^|[_-])ids?$/i.test(name) || /[a-z]Ids?$/.test(name)
  const isRandom = (text.match(/[^\W_]{16,}/g) ?? []).some((run) => /\d/.test(run) && /[a-z]/i.test(run))
  return KNOWN_TOKEN.test(text) || (isRandom && !isId && !text.includes('.'))
}

/**
 * Returns the values that no result of a local server may have. Unlike `likelySecrets`, it leaves out paths, packages, URLs and ids:
 * the results of a filesystem server, for example, are useless without the folder in its arguments.
 */
export const programKeys = (command: readonly string[], variables: Environment): readonly string[] => [
  ...namedValues(command, variables).flatMap(([name, text]) => [
    ...(isKeyOfProgram([name, text]) ? [text] : []),
    ...[passwordInUrl(text)].filter(isNoWord),
  ]),
  ...likelyKeys(
    [...command, ...Object.values(variables)].flatMap((text = '') => /https?:\/\/\S+/.exec(text) ?? []),
    {},
    [],
  ).filter(isNoWord),
  // As in `--header "Authorization: Bearer KEY"`.
  ...command.flatMap((word) => {
    const [, name = '', value = ''] = /^(?:--?[\w-]+=)?([\w-]+): ?(?!\/\/)(.+)$/.exec(word) ?? []
    return isSecretName(name) ? headerSecrets({ [name]: value }).filter(isNoWord) : []
  }),
]

/** Replaces the secrets in all texts of a JSON value. A tool keeps its name, which may well be an argument. */
export const withoutSecrets = <T>(value: T, secrets: readonly string[] = []): T => {
  function clean(this: object, key: string, member: unknown): unknown {
    if (typeof member !== 'string' || (key === 'name' && 'inputSchema' in this)) return member
    return hideSecrets(member, secrets)
  }
  return secrets.length === 0 ? value : JSON.parse(JSON.stringify(value, clean))
}

/** Two such texts fit into the health data of a heartbeat in any script. */
const CAUSE_BYTES_MAX = 400

/** Errors may quote what a server sent, and a server may repeat a header. */
export const publishable = (text: string, { headers = {}, identity }: RequestOptions): string => {
  const hidden = hideSecrets(text, [...headerSecrets(headers), ...(identity?.secrets ?? [])])
  let line = cutText(hidden.replace(/(?<=\/\/)[^\s/]*@|\?\S+/g, '').replace(/[\s\p{Cc}]+/gu, ' '), CAUSE_BYTES_MAX)
  while (Buffer.byteLength(JSON.stringify(line)) > CAUSE_BYTES_MAX) line = cutText(line, [...line].length - 20)
  return line
}
