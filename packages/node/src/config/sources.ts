/** Reads settings from a TOML file, the environment and flags. */
import { TomlError } from 'smol-toml'
import { splitKey } from './config.ts'
import type { Setting } from './setting.ts'
import { SETTINGS, type SettingKey } from './settings.ts'
import { readTomlFile } from './toml-file.ts'
import { fromText } from './values.ts'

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

export type Environment = Readonly<Record<string, string | undefined>>

const settingOf = (key: string): Given['setting'] | undefined => SETTINGS.find((setting) => setting.key === key)

/** Parses the text value of a setting, or reports an unknown setting. */
const fromKeyAndText = (key: string, text: string, source: string): Gathered => {
  const setting = settingOf(key)
  if (setting === undefined) return { given: [], problems: [unknownKey(key, source)] }
  return { given: [{ setting, raw: fromText(setting, text), source }], problems: [] }
}

const unknownKey = (key: string, source: string): string => {
  const near = nearest(key)
  return near === undefined
    ? `unknown setting ${key} (${source}).`
    : `unknown setting ${key} (${source}); did you mean ${near}?`
}

/** Returns the setting with the most similar name, if any is close. */
const nearest = (key: string): string | undefined => {
  const ranked = SETTINGS.filter((setting) => !('deprecated' in setting)).map((setting) => ({
    key: setting.key,
    edits: edits(key, setting.key),
  }))
  const best = ranked.reduce((a, b) => (b.edits < a.edits ? b : a))
  return best.edits <= Math.max(2, key.length / 4) ? best.key : undefined
}

/** Levenshtein distance, computed row by row. */
const edits = (a: string, b: string): number => {
  let row = Array.from({ length: b.length + 1 }, (_, at) => at)
  for (let i = 1; i <= a.length; i++) {
    const next = [i]
    for (let j = 1; j <= b.length; j++) {
      const change = (row[j - 1] ?? 0) + (a[i - 1] === b[j - 1] ? 0 : 1)
      next.push(Math.min(change, (row[j] ?? 0) + 1, (next[j - 1] ?? 0) + 1))
    }
    row = next
  }
  return row[b.length] ?? 0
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

const fileProblem = (path: string, error: unknown): string => {
  if (error instanceof TomlError) {
    const [what = ''] = error.message.split('\n')
    const hint = what.endsWith('invalid value') ? '; expected "text" in straight quotes, a number, true or false' : ''
    return `invalid configuration file ${path}: line ${error.line}, column ${error.column}: ${what.trim()}${hint}.`
  }
  return `cannot read configuration file ${path}: ${error instanceof Error ? error.message : String(error)}.`
}

const PREFIX = 'ROLLCALL_'

/** `heartbeat.interval_seconds` → `ROLLCALL_HEARTBEAT_INTERVAL_SECONDS`. */
export const environmentName = (key: string): string => PREFIX + key.replace('.', '_').toUpperCase()

const SECTIONS: ReadonlySet<string> = new Set(SETTINGS.map(({ key }) => splitKey(key)[0]))

/**
 * Matches variables that Kubernetes sets in every container for each service. A service `rollcall-node` sets
 * ROLLCALL_NODE_SERVICE_HOST, for example.
 */
const isServiceLink = (variable: string, text: string): boolean =>
  /_SERVICE_(HOST|PORT(_\w+)?)$/.test(variable) ||
  /_PORT_\d+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?$/.test(variable) ||
  (variable.endsWith('_PORT') && /^\w+:\/\//.test(text))

/**
 * Reads settings from the environment. Rejects variables that start with a section but name no setting. Other ROLLCALL_
 * variables, such as ROLLCALL_REGISTRY_URL, belong to other programs.
 */
export const fromEnvironment = (environment: Environment): Gathered =>
  join(
    Object.entries(environment).map(([variable, text]) => {
      if (text === undefined || !variable.startsWith(PREFIX)) return { given: [], problems: [] }
      const [section = '', ...rest] = variable.slice(PREFIX.length).toLowerCase().split('_')
      if (!SECTIONS.has(section) || isServiceLink(variable, text)) return { given: [], problems: [] }
      return fromKeyAndText(`${section}.${rest.join('_')}`, text, `environment ${variable}`)
    }),
  )

/** Reads settings from flags. `--set` takes precedence. */
export const fromFlags = (options: NodeOptions): Gathered => {
  const named: readonly (readonly [key: SettingKey, flag: string, text: string | undefined])[] = [
    ['node.name', '--name', options.name],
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
