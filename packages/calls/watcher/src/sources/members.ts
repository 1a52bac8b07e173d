/** Reads the single members of a service, as they were written. */
import { isJsonObject, type Json, type JsonObject, parseDuration, quoteText } from '@rollcall/protocol'
import type { Environment } from '../input.ts'

const VARIABLE = /\$\{(\w+)(?::-([^}]*))?\}/g
export const PERIOD_MS = { min: 100, max: 86_400_000 }

/** An invalid value. The message never quotes a value that may be secret. */
export class ServiceError extends Error {
  readonly member: string

  constructor(member: string, message: string) {
    super(message)
    this.member = member
  }
}

/** Returns undefined for any other word. */
export const switchIn = (text: string): boolean | undefined =>
  /^(?:true|yes|on|1)$/i.test(text) || (/^(?:false|no|off|0)$/i.test(text) ? false : undefined)

/** A typo must not pass for either value. @throws ServiceError */
export const requireSwitch = (member: string, text: string): boolean => {
  const value = switchIn(text)
  if (value === undefined) throw new ServiceError(member, `${member} is ${quoteText(text)}; expected true or false`)
  return value
}

export class Members {
  readonly written: JsonObject
  /** Why variables have no value. */
  readonly unset = new Set<string>()
  /** Variables that exist, and are named without braces. */
  readonly bare = new Set<string>()
  readonly #prefix: string
  readonly #environment: Environment | undefined

  constructor(written: JsonObject, environment: Environment | undefined, prefix: string) {
    this.written = written
    this.#prefix = prefix
    this.#environment = environment
  }

  text(member: string): string | undefined {
    const value = this.written[member] ?? ''
    if (typeof value === 'object') throw new ServiceError(member, `${member} is a list or a mapping; expected a text`)
    return String(value).trim() || undefined
  }

  /** Reads a list, or a text with commas. */
  list(member: string): readonly string[] | undefined {
    const value = this.written[member]
    const items: readonly Json[] | undefined = Array.isArray(value) ? value : this.text(member)?.split(',')
    if (items?.some((item) => typeof item === 'object'))
      throw new ServiceError(member, `${member} is not a list of names`)
    return items?.flatMap((item) => String(item).trim() || [])
  }

  mapping(member: string): JsonObject {
    const value = this.written[member] ?? {}
    if (isJsonObject(value)) return value
    throw new ServiceError(member, `${member} is not a mapping; expected lines of the form NAME: VALUE`)
  }

  choice<T extends string>(member: string, choices: readonly T[]): T | undefined {
    const text = this.text(member)?.toLowerCase()
    const found = choices.find((choice) => choice === text)
    if (text === undefined || found !== undefined) return found
    throw new ServiceError(member, `${member} is ${quoteText(text)}; expected one of ${choices.join(', ')}`)
  }

  /** Returns undefined if the switch is not set. */
  isOn(member: string): boolean | undefined {
    const text = this.text(member)
    return text === undefined ? undefined : requireSwitch(member, text)
  }

  period(member: string): number | undefined {
    const text = this.text(member)
    if (text === undefined) return undefined
    const ms = parseDuration(text, { defaultUnit: 's' })
    if (ms.ok && ms.value >= PERIOD_MS.min && ms.value <= PERIOD_MS.max) return ms.value
    const other = member === 'refresh' ? ', or never' : ''
    throw new ServiceError(
      member,
      `${member} is ${quoteText(text)}; expected a time from 100ms to 24h, such as 30s${other}`,
    )
  }

  /**
   * Replaces variables with their values. Returns undefined if one is unset.
   * @param shown returns what stands for a value. It also gets the result so far.
   */
  expand(text: string, shown?: (name: string, value: string, before: string) => string): string | undefined {
    const environment = this.#environment
    if (environment === undefined) return text
    for (const [, name = ''] of text.matchAll(/\$(\w+)/g))
      if (name.startsWith(this.#prefix) && Object.hasOwn(environment, name)) this.bare.add(name)
    let isWhole = true
    let expanded = ''
    let end = 0
    for (const { 0: all, 1: name = '', 2: fallback, index } of text.matchAll(VARIABLE)) {
      const isAllowed = name.startsWith(this.#prefix)
      const value = (isAllowed && environment[name]?.trim()) || fallback
      const why = isAllowed ? 'is not set' : `does not start with ${this.#prefix}`
      if (value === undefined) this.unset.add(`the environment variable ${name} ${why}`)
      isWhole &&= value !== undefined
      expanded += text.slice(end, index)
      expanded += value && shown ? shown(name, value, expanded) : (value ?? '')
      end = index + all.length
    }
    return isWhole ? expanded + text.slice(end) : undefined
  }
}
