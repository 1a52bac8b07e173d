/** Finds mistyped environment variables. */
import { nearest } from './nearest.ts'
import { SETTINGS } from './settings.ts'
import { type Environment, environmentName, OTHERS, otherVariables, PREFIX } from './variable-names.ts'

const nameOf = ({ key }: { readonly key: string }): string => environmentName(key).slice(PREFIX.length)
const SUGGESTED = [...OTHERS, ...SETTINGS.map(nameOf)]

export interface UnknownVariable {
  readonly variable: string
  /** The known variable that it resembles. */
  readonly meant: string | undefined
  readonly warning: string
}

/** Lists the variables that seem meant for rollcall and that nothing reads. Their values may be secrets. */
export const unknownVariables = (environment: Environment): readonly UnknownVariable[] =>
  otherVariables(environment).flatMap(({ variable, prefix, name }) => {
    if (prefix === PREFIX && SETTINGS.some((setting) => nameOf(setting) === name.toUpperCase())) return []
    const near = nearest(name, SUGGESTED)
    const meant = near === undefined ? undefined : PREFIX + near
    const hint = meant === undefined ? '.' : `; did you mean ${meant}?`
    return [{ variable, meant, warning: `unknown environment variable ${variable} has no effect${hint}` }]
  })
