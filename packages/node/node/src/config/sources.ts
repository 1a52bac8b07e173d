/** Reads settings from a TOML file, the environment and flags. */

import { type Setting, splitKey } from '@rollcall/settings'
import { TomlError } from 'smol-toml'
import { nearest } from './nearest.ts'
import { SETTINGS, type SettingKey } from './settings.ts'
import { readTomlFile } from './toml-file.ts'
import { type Environment, environmentName, isServiceLink, PREFIX, variablesIn } from './variable-names.ts'

/** Unvalidated value with a description of its source. */
export interface Given {
  readonly setting: Setting & { readonly key: SettingKey }
  readonly raw: unknown
  readonly source: string
}

export interface Gathered {
  readonly given: readonly Given[]
  readonly problems: readonly string[]
}

/** Flags of `rollcall node start`. */
export interface NodeOptions {
  /** Path of a TOML file. */
  readonly config?: string
  readonly name?: string
  readonly address?: string
  readonly data?: string
  /** HOST:PORT. */
  readonly http?: string
  /** Multiaddr to listen on. */
  readonly mesh?: string
  /** Multiaddrs of nodes to connect to. */
  readonly join?: readonly string[]
  /** `section.key=value`. The last value of a key wins. */
  readonly set?: readonly string[]
}

const settingOf = (key: string): Given['setting'] | undefined => SETTINGS.find((setting) => setting.key === key)

/** A variable from a file with Windows line endings ends with a carriage return. */
const fromKeyAndText = (key: string, text: string, source: string): Gathered => fromEntry(key, text.trim(), source)

const KEYS = SETTINGS.map(({ key }) => key)

const unknownKey = (key: string, source: string): string => {
  const near = nearest(key.slice(0, 200), KEYS)
  if (near === undefined) return `unknown setting ${key} (${source}).`
  const variable = source.startsWith('environment') ? ` (${environmentName(near)})` : ''
  return `unknown setting ${key} (${source}); did you mean ${near}${variable}?`
}

const join = (parts: readonly Gathered[]): Gathered => ({
  given: parts.flatMap((part) => part.given),
  problems: parts.flatMap((part) => part.problems),
})

/** Reads a TOML file. It may contain only tables of sections. */
export const fromFile = (path: string): Gathered => {
  const source = `file ${path}`
  let document: Readonly<Record<string, unknown>>
  try {
    document = readTomlFile(path)
  } catch (error) {
    return { given: [], problems: [fileProblem(path, error)] }
  }
  return join(
    Object.entries(document).map(([section, table]) => {
      if (typeof table !== 'object' || table === null || Array.isArray(table)) {
        return { given: [], problems: [`${section} (${source}) is not in a section such as [heartbeat].`] }
      }
      return join(Object.entries(table).map(([name, raw]) => fromEntry(`${section}.${name}`, raw, source)))
    }),
  )
}

const fromEntry = (key: string, raw: unknown, source: string): Gathered => {
  const setting = settingOf(key)
  if (setting === undefined) return { given: [], problems: [unknownKey(key, source)] }
  return { given: [{ setting, raw, source }], problems: [] }
}

const SYNTAX_HINTS: readonly (readonly [RegExp, string])[] = [
  [/escape|non-hex/, '; a backslash in double quotes starts an escape, so write a Windows path in single quotes'],
  [/invalid (?:value|number|date)|leading zero/, '; expected "text" in straight quotes, a number, true or false'],
]

export const fileProblem = (path: string, error: unknown, kind = 'configuration file'): string => {
  if (error instanceof TomlError) {
    const [what = ''] = error.message.split('\n')
    const [, hint = ''] = SYNTAX_HINTS.find(([pattern]) => pattern.test(what)) ?? []
    return `invalid ${kind} ${path}: line ${error.line}, column ${error.column}: ${what.trim()}${hint}.`
  }
  return `cannot read ${kind} ${path}: ${error instanceof Error ? error.message : String(error)}.`
}

const SECTIONS: ReadonlySet<string> = new Set(SETTINGS.map(({ key }) => splitKey(key)[0]))

/**
 * Reads settings from the environment. Rejects variables that start with a section but name no setting.
 * `unknownVariables` finds the other mistyped ones.
 */
export const fromEnvironment = (environment: Environment): Gathered =>
  join(
    variablesIn(environment).map(([variable, text]) => {
      if (text === undefined || !variable.startsWith(PREFIX)) return { given: [], problems: [] }
      const [section = '', ...rest] = variable.slice(PREFIX.length).toLowerCase().split('_')
      if (rest.length === 0 || !SECTIONS.has(section) || isServiceLink(variable, text))
        return { given: [], problems: [] }
      return fromKeyAndText(`${section}.${rest.join('_')}`, text, `environment ${variable}`)
    }),
  )

/** Reads settings from flags. `--set` takes precedence. */
export const fromFlags = (options: NodeOptions): Gathered => {
  const named: readonly (readonly [key: SettingKey, flag: string, text: string | undefined])[] = [
    ['node.name', '--name', options.name],
    ['node.address', '--address', options.address],
    ['node.data_dir', '--data', options.data],
    ['http.listen', '--http', options.http],
    ['mesh.listen', '--mesh', options.mesh],
    [
      'mesh.join',
      '--join',
      options.join === undefined || options.join.length === 0 ? undefined : options.join.join(','),
    ],
  ]
  return join([
    ...named.map(([key, flag, text]) =>
      text === undefined ? { given: [], problems: [] } : fromKeyAndText(key, text, `flag ${flag}`),
    ),
    ...(options.set ?? []).map(fromAssignment),
  ])
}

const fromAssignment = (assignment: string): Gathered => {
  const equals = assignment.indexOf('=')
  if (equals < 1) return { given: [], problems: [`invalid --set ${assignment}: expected section.key=value.`] }
  return fromKeyAndText(assignment.slice(0, equals).trim(), assignment.slice(equals + 1), 'flag --set')
}
