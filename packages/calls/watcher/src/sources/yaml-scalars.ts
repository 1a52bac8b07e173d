/** Gives numbers and booleans their type by where they are used: the version 1.10 is not 1.1, but a schema has numbers. */
import type { Json, JsonObject } from '@rollcall/protocol'
import { FAILSAFE_SCHEMA, Type } from 'js-yaml'

/** Members whose numbers and booleans keep their type. */
const TYPED: readonly string[] = ['server_json', 'tools']

/**
 * In V8, a part of a text keeps the whole text alive, so each service would keep the version of the file in which it last changed.
 * Joining it to another text makes a copy.
 */
export const detached = (part: string): string => ` ${part}`.slice(1)

/** A number or a boolean that JavaScript would write otherwise. */
class Literal {
  readonly #text: string

  constructor(text: string) {
    this.#text = text
  }

  /** Without it, js-yaml names such a key `[object Object]`. */
  get [Symbol.toStringTag](): string {
    return 'Literal'
  }

  toString(): string {
    return this.#text
  }

  typed(): number | boolean {
    return /^[tf]/i.test(this.#text) ? /^t/i.test(this.#text) : Number(this.#text)
  }
}

const scalar = (name: string, pattern: RegExp, construct: (text: string) => unknown): Type =>
  new Type(`tag:yaml.org,2002:${name}`, { kind: 'scalar', resolve: (text) => pattern.test(text ?? ''), construct })

const literal = (text: string): Literal | number | boolean => {
  const written = new Literal(detached(text))
  const value = written.typed()
  return String(value) === text ? value : written
}

/** The core schema of YAML 1.2 with merge keys. Other tags are ignored. */
export const SCHEMA = FAILSAFE_SCHEMA.extend({
  implicit: [
    scalar('null', /^(?:~|null|Null|NULL|)$/, () => null),
    scalar('bool', /^(?:true|True|TRUE|false|False|FALSE)$/, literal),
    scalar('int', /^(?:[-+]?\d+|0o[0-7]+|0x[\da-fA-F]+)$/, literal),
    scalar('float', /^[-+]?(?:(?:\.\d+|\d+(?:\.\d*)?)(?:e[-+]?\d+)?|\.inf|\.nan)$/i, literal),
    scalar('merge', /^<<$/, (text) => text),
  ],
  explicit: (['scalar', 'sequence', 'mapping'] as const).map((kind) => new Type('', { kind, multi: true })),
})

type Mapping = Record<string, unknown>

/** Also true for a list, whose keys are its positions. */
export const isCollection = (value: unknown): value is Mapping =>
  typeof value === 'object' && value !== null && !(value instanceof Literal)

export const isMapping = (value: unknown): value is Mapping => isCollection(value) && !Array.isArray(value)

/** Returns the members of each service as JSON. It leaves out those that start with `x-`, which nothing reads. */
export const membersOf = (services: readonly Mapping[]): readonly JsonObject[] => {
  const texts = new Map<unknown, Json>()
  const typed = new Set<Mapping>()
  const memberOf = ([key, value]: [string, unknown]): [string, Json] => {
    if (!isCollection(value)) return [key, textOf(value)]
    if (TYPED.includes(key)) typed.add(value)
    else if (!texts.has(value)) texts.set(value, withTexts(value))
    return [key, (TYPED.includes(key) ? value : texts.get(value)) as Json]
  }
  const members = services.map((service) => Object.fromEntries(Object.entries(service).filter(isRead).map(memberOf)))
  // This comes last, because an anchor may serve both kinds of members.
  for (const value of typed) setTypes(value)
  return members
}

const isRead = ([key]: [string, unknown]): boolean => !key.startsWith('x-')

const textOf = (value: unknown): Json => (value === null || isCollection(value) ? (value as Json) : String(value))

/** Members without types are valid only if they are flat. */
const withTexts = (value: Mapping): Json =>
  Array.isArray(value)
    ? value.map(textOf)
    : Object.fromEntries(Object.entries(value).map(([key, inner]) => [key, textOf(inner)]))

/** Changes the value itself, because a copy would expand its aliases. */
export const setTypes = (value: Mapping): void => {
  for (const [key, inner] of Array.isArray(value) ? value.entries() : Object.entries(value)) {
    if (inner instanceof Literal) value[key] = inner.typed()
    else if (isCollection(inner)) setTypes(inner)
  }
}
