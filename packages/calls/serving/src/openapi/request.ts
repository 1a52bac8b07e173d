/** Turns the arguments of a call into a request. It works on their JSON text, so that large numbers keep their digits. */
import { itemsIn, type Member, matchesPattern, membersIn, notRun, quoteText } from '@rollcall/protocol'
import { Refused } from '@rollcall/upstream'
import type { ApiRequest } from '../types.ts'
import {
  BODY,
  type Body,
  type Operation,
  type Parameter,
  PLACEHOLDER,
  type Reserved,
  type Serialization,
} from './operation.ts'

/** What a router of the API matches. */
export interface Route {
  readonly method: string
  /** In lowercase, with `*` for each placeholder. */
  readonly segments: readonly string[]
}

type Pair = readonly [name: string, encoded: string]

const DELIMITERS: Readonly<Record<string, string>> = { spaceDelimited: '%20', pipeDelimited: '%7C' }
const DEPTH_MAX = 16

const invalid = (why: string): Refused =>
  new Refused(notRun('validation_failed', `invalid arguments, so the tool was not called: ${why}`))

const isList = (json: string): boolean => json.startsWith('[')
const isObject = (json: string): boolean => json.startsWith('{')
const isGiven = ([, json]: Member): boolean => json !== 'null'

/** Of two members with one name the later counts, as for the guards that have read them. */
const givenIn = (json: string | undefined): readonly Member[] => [...new Map(membersIn(json))].filter(isGiven)

/** A list or an object stays JSON. */
const textOf = (json: string): string => {
  const text: string = json.startsWith('"') ? JSON.parse(json) : json
  if (!text.isWellFormed()) throw invalid('a text is not valid Unicode')
  return text
}

const encoded = (json: string): string => encodeURIComponent(textOf(json))

/** @param values the JSON text of the arguments. @throws Refused */
export const requestOf = (
  operation: Operation,
  values: string | undefined,
  routes: readonly Route[],
  reserved: Reserved,
): ApiRequest => {
  const { method, parameters, body, accept } = operation
  const given = new Map(givenIn(values))
  const known = [...parameters.map(({ argument }) => argument), ...(body ? [BODY] : [])]
  const unknown = [...given.keys()].find((name) => !known.includes(name))
  if (unknown !== undefined)
    throw invalid(`unknown argument ${quoteText(unknown)}; expected ${known.join(', ') || 'none'}`)
  const inPath = new Map<string, string>()
  const query: Pair[] = []
  const cookies: string[] = []
  const headers = new Map([['accept', accept]])
  for (const parameter of parameters) {
    const { name, place } = parameter
    const json = jsonFor(parameter, given)
    if (json === undefined) continue
    if (place === 'path') inPath.set(name, joined(json, parameter, encodeURIComponent))
    else if (place === 'header') headers.set(name.toLowerCase(), headerOf(json, parameter))
    else if (place === 'cookie') cookies.push(`${name}=${joined(json, parameter, inCookie)}`)
    else query.push(...queryOf(json, parameter, operation, reserved))
  }
  if (cookies.length > 0) headers.set('cookie', cookies.join('; '))
  const text = body && bodyOf(body, given.get(BODY))
  if (body !== undefined && text !== undefined) {
    headers.set('content-type', body.mediaType)
    // Node sends the body of a GET or DELETE without a length, and the server would read it as another request.
    headers.set('content-length', String(Buffer.byteLength(text)))
  }
  return {
    method,
    path: pathOf(operation, inPath, routes),
    query: [operation.query, formOf(query)].filter(Boolean).join('&'),
    headers: Object.fromEntries(headers),
    body: text,
  }
}

const jsonFor = (parameter: Parameter, given: ReadonlyMap<string, string>): string | undefined => {
  const { argument, fallback, isRequired, style, takesList, members } = parameter
  const json = given.get(argument) ?? fallback
  if (json === undefined && isRequired) throw invalid(`missing ${quoteText(argument)}`)
  if (json === undefined || style === 'json') return json
  if (isList(json) && !takesList) throw invalid(`${quoteText(argument)} takes no list`)
  if (!isObject(json) || members === 'any') return json
  if (members === undefined) throw invalid(`${quoteText(argument)} takes no object`)
  const [unknown] = givenIn(json).find(([name]) => !members.includes(name)) ?? []
  if (unknown !== undefined) throw invalid(`${quoteText(argument)} has no member ${quoteText(unknown)}`)
  return json
}

/** Writes a value as one text, such as `3,4` for a list. */
const joined = (json: string, { style, explodes }: Serialization, encode: (text: string) => string): string => {
  if (style === 'json') return encode(textOf(JSON.stringify(json)))
  const delimiter = DELIMITERS[style] ?? ','
  const write = (one: string): string => encode(textOf(one))
  if (!isObject(json)) return (isList(json) ? itemsIn(json) : [json]).map(write).join(delimiter)
  return givenIn(json)
    .map(([name, value]) => [JSON.stringify(name), value].map(write).join(explodes ? '=' : delimiter))
    .join(delimiter)
}

/** Not every server decodes cookies, so it encodes only what it must. */
const inCookie = (text: string): string => text.replace(/[^!#$&-+\--:<-[\]-~]+/g, encodeURIComponent)

const headerOf = (json: string, parameter: Parameter): string => {
  const text = joined(json, parameter, (one) => one)
  if (/^[ -~]*$/.test(text) && text === text.trim()) return text
  throw invalid(
    `${quoteText(parameter.argument)} is sent as a header, so it must be ASCII in one line, without spaces around it`,
  )
}

const pairsOf = (name: string, json: string, how: Serialization): readonly Pair[] => {
  if (how.style === 'deepObject') return nestedPairs(name, json, 0)
  if (how.explodes && isList(json)) return itemsIn(json).map((item) => [name, encoded(item)])
  if (how.explodes && isObject(json)) return givenIn(json).flatMap(([member, value]) => flatPairs(member, value))
  return [[name, joined(json, how, encodeURIComponent)]]
}

const flatPairs = (name: string, json: string): readonly Pair[] =>
  (isList(json) ? itemsIn(json) : [json]).map((item) => [name, encoded(item)])

/** As in `filter[price][max]=5`. */
const nestedPairs = (name: string, json: string, depth: number): readonly Pair[] => {
  if (!isList(json) && !isObject(json)) return [[name, encoded(json)]]
  if (depth === DEPTH_MAX) throw invalid(`a value has more than ${DEPTH_MAX} levels`)
  const members = isList(json) ? itemsIn(json).map((item, at): Member => [String(at), item]) : givenIn(json)
  return members.flatMap(([member, value]) => {
    if (/[[\]]/.test(member)) throw invalid(`the name ${quoteText(member)} has a bracket`)
    return nestedPairs(`${name}[${member}]`, value, depth + 1)
  })
}

const queryOf = (json: string, parameter: Parameter, operation: Operation, reserved: Reserved): readonly Pair[] => {
  const pairs = pairsOf(parameter.name, json, parameter)
  if (!isObject(json)) return pairs
  const others = operation.parameters.filter((one) => one !== parameter && one.place === 'query')
  const fixed = new URLSearchParams(operation.query).keys()
  const taken = [...others.map(({ name }) => name), ...reserved.query, ...fixed, '_method'].map((name) =>
    name.toLowerCase(),
  )
  // PHP and Express read `key[]` as `key`.
  const [clash] = pairs.find(([name]) => taken.includes(name.toLowerCase().replace(/\[.*/s, ''))) ?? []
  if (clash !== undefined) throw invalid(`${quoteText(parameter.argument)} cannot set ${quoteText(clash)}`)
  return pairs
}

const formOf = (pairs: readonly Pair[]): string =>
  pairs.map(([name, value]) => `${encoded(JSON.stringify(name))}=${value}`).join('&')

const bodyOf = ({ format, fields, isRequired }: Body, json: string | undefined): string | undefined => {
  if (json === undefined && isRequired) throw invalid(`missing ${quoteText(BODY)}`)
  if (json === undefined || format === 'json') return json
  if (format === 'text') return textOf(json)
  if (!isObject(json)) throw invalid(`${quoteText(BODY)} is sent as a form, so it must be an object`)
  return formOf(
    givenIn(json).flatMap(([name, value]) => {
      const how = fields.get(name)
      return how === undefined ? flatPairs(name, value) : pairsOf(name, value, how)
    }),
  )
}

const segmentsOf = (path: string): readonly string[] => path.toLowerCase().split(/[/\\]/).filter(Boolean)

export const routeOf = ({ method, path }: Pick<Operation, 'method' | 'path'>): Route => ({
  method,
  segments: segmentsOf(path.replace(/[?#].*/s, '').replace(PLACEHOLDER, '*')),
})

const fixedChars = ({ segments }: Route): number => segments.join('').replaceAll('*', '').length

/**
 * Encoding is not enough here. Every client and proxy resolves `..`, also as `%2e%2e`, and FastAPI decodes `%2F` before it chooses a route.
 * With the id `export` or `7/secrets`, `/orders/{id}` could thus reach an operation that the owner has not named.
 */
const pathOf = (operation: Operation, values: ReadonlyMap<string, string>, routes: readonly Route[]): string => {
  if (values.size === 0) return operation.path
  const filled = (decode: (text: string) => string): string =>
    operation.path.replace(PLACEHOLDER, (_, name: string) => decode(values.get(name) ?? ''))
  const segments = segmentsOf(filled(decodeURIComponent))
  const isBlank = (value: string): boolean => segmentsOf(decodeURIComponent(value)).length === 0
  if (values.values().some(isBlank) || segments.some((segment) => /^\.\.?(?:;|$)/.test(segment)))
    throw invalid('a value in the path cannot be empty, or have . or .. as a segment')
  const own = routeOf(operation)
  const isRival = (route: Route): boolean =>
    route.segments.length === segments.length &&
    // Many frameworks answer HEAD with the handler of GET.
    (route.method === own.method || (own.method === 'HEAD' && route.method === 'GET')) &&
    route.segments.every((pattern, at) => matchesPattern(pattern, segments[at] ?? '')) &&
    (segments.length !== own.segments.length || fixedChars(route) > fixedChars(own))
  if (routes.some(isRival)) throw invalid('with these values, the path is that of another operation')
  return filled((text) => text)
}
