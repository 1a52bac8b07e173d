/** `${caller.id}` and its like: where an owner has asked for them, and how they are written for one caller. */
import { parseDeveloperId } from '@rollcall/protocol'
import type { Environment, HeaderMap } from '@rollcall/upstream'
import type { ForCallers } from '../types.ts'

export type CallerValues = Readonly<Record<'id' | 'name' | 'teams' | 'secret', string>>

/** Who asks, as the node says. */
export interface Caller {
  readonly caller: string
  readonly callerName?: string | undefined
  readonly teams: readonly string[]
}

/** Stands in for a caller in checks and readings. No token and no login has such a subject. */
export const WATCHER: Caller = { caller: 'rollcall-watcher', teams: [] }

const VALUE = /\$\{caller\.(id|name|teams|secret)\}/g
const WHOLE_VALUE = new RegExp(`^${VALUE.source}$`)
const LIKE_VALUE = /(?:\$\{?|\{\{?) *cal+er *\. *\w{0,40}(?: *\}\}?)?/i

export const hasCallerValue = (text: string): boolean => text.search(VALUE) >= 0

export const isCallerValue = (text: string): boolean => WHOLE_VALUE.test(text)

export const hasCallerSecret = (text: string): boolean =>
  [...text.matchAll(VALUE)].some(([, name]) => name === 'secret')

/** Returns the first thing that looks like a value of the caller, in any spelling. */
export const likeCallerValue = (text: string): string | undefined => LIKE_VALUE.exec(text)?.[0]

export const withoutCallerValues = (text: string): string => text.replace(VALUE, ' ')

/** Returns those that are the same for all callers, and those that are not. */
export const splitOff = <T extends Environment>(all: T, isForCallers: (text: string) => boolean): [T, HeaderMap] => {
  const entries = Object.entries(all)
  const own = entries.filter((entry): entry is [string, string] => isForCallers(entry[1] ?? ''))
  const fixed = entries.filter(([, text = '']) => !isForCallers(text))
  return [Object.fromEntries(fixed) as T, Object.fromEntries(own)]
}

export const valuesOf = ({ caller, callerName, teams }: Caller): Omit<CallerValues, 'secret'> => ({
  id: caller,
  name: callerName || caller,
  teams: teams
    .filter((team) => parseDeveloperId(team) === undefined)
    .sort()
    .join(','),
})

/** People choose their names. With a line break, a quote or a comma, one could pass for more than a name. */
const encodedName = (name: string): string =>
  name.replace(/[^\w .@+-]|^ | $/gu, (odd) => Buffer.from(odd).toString('hex').toUpperCase().replace(/../g, '%$&'))

type Given = Omit<CallerValues, 'secret'> & { readonly secret?: string | undefined }

/** Leaves out what needs a secret that is not given. Each text is replaced in one pass, so a value cannot name another. */
const filled = (written: HeaderMap, values: Given): HeaderMap =>
  Object.fromEntries(
    Object.entries(written)
      .filter(([, text]) => values.secret !== undefined || !hasCallerSecret(text))
      .map(([name, text]) => [name, text.replace(VALUE, (_, which: keyof CallerValues) => values[which] ?? '')]),
  )

export const headersFor = ({ headers }: ForCallers, values: Given): HeaderMap =>
  filled(headers, { ...values, name: encodedName(values.name) })

export const envFor = ({ env }: ForCallers, values: Given): HeaderMap =>
  filled(env, { ...values, name: values.name.replaceAll('\0', '') })

/** A header may have a secret of the owner beside the value of a caller. */
export const fixedPartsOf = ({ headers }: ForCallers): HeaderMap =>
  Object.fromEntries(Object.entries(headers).map(([name, text]) => [name, withoutCallerValues(text).trim()]))
