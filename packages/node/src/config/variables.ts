/** Names of environment variables. Every command loads this file, so it imports little. */
import { nearest } from './nearest.ts'
import { SETTINGS } from './settings.ts'

export type Environment = Readonly<Record<string, string | undefined>>

export const PREFIX = 'ROLLCALL_'

/** `heartbeat.interval_seconds` → `ROLLCALL_HEARTBEAT_INTERVAL_SECONDS`. */
export const environmentName = (key: string): string => PREFIX + key.replace('.', '_').toUpperCase()

/** Variables that are no settings: those that commands read, and those that `run` and `dev` set for their children. */
const OTHERS = [
  'CONFIG',
  'JOIN',
  'REGISTRY_URL',
  'BROWSER_URL',
  'KEY',
  'ADMIN_TOKEN',
  'TOKEN',
  'TOKEN_FILE',
  'SERVICE',
  'ENTITY_ID',
  'NAME',
  'RUN_ID',
  'DEV_CHILD',
]
const nameOf = ({ key }: { readonly key: string }): string => environmentName(key).slice(PREFIX.length)
const SUGGESTED = [...OTHERS, ...SETTINGS.map(nameOf)]

/** Variables of the compose file, of the tests, and of the files that `rollcall import` writes. */
const TOOLS =
  /^(?:IMPORT_|TEST_|RIVAL_|DOCKER_ENGINE$|DEMO_TOKEN$|PORT_(?:RELAY_)?[ABC]$|(?:PROMETHEUS|GRAFANA)_|IMAGE$|MEMORY$|BIN$)/

/**
 * Matches variables that Kubernetes and Docker's links set for each service. A service `rollcall-node` sets
 * ROLLCALL_NODE_SERVICE_HOST, for example.
 */
export const isServiceLink = (variable: string, text: string): boolean =>
  /_SERVICE_(HOST|PORT(_\w+)?)$|_ENV_/.test(variable) ||
  /_PORT_\d+_(TCP|UDP|SCTP)(_\w+)?$/.test(variable) ||
  (variable.endsWith('_PORT') && /^\w+:\/\//.test(text)) ||
  (variable.endsWith('_NAME') && /^\/[\w.-]+\/rollcall[\w.-]*$/i.test(text))

export interface UnknownVariable {
  readonly variable: string
  /** The known variable that it resembles. */
  readonly meant: string | undefined
  readonly warning: string
}

/** Windows ignores the case of names, but lists them as they were written. */
export const variablesIn = (environment: Environment): readonly (readonly [string, string | undefined])[] =>
  Object.entries(environment).map(([name, text]) => [process.platform === 'win32' ? name.toUpperCase() : name, text])

/** Lists the variables that seem meant for rollcall and that nothing reads. Their values may be secrets. */
export const unknownVariables = (environment: Environment): readonly UnknownVariable[] =>
  variablesIn(environment).flatMap(([variable, text]) => {
    const [, prefix, name = ''] = /^(\W*rol+[_-]?cal+[_-])(.{1,200})$/i.exec(variable) ?? []
    if (prefix === undefined || text === undefined || isServiceLink(variable, text) || TOOLS.test(name)) return []
    const isKnown = OTHERS.includes(name) || SETTINGS.some((setting) => nameOf(setting) === name.toUpperCase())
    if (prefix === PREFIX && isKnown) return []
    const near = nearest(name, SUGGESTED)
    const meant = near === undefined ? undefined : PREFIX + near
    const hint = meant === undefined ? '.' : `; did you mean ${meant}?`
    return [{ variable, meant, warning: `unknown environment variable ${variable} has no effect${hint}` }]
  })
