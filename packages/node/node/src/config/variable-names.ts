/** Names of environment variables, apart from those of settings. Every command loads this file, so it imports nothing. */

export type Environment = Readonly<Record<string, string | undefined>>

export const PREFIX = 'ROLLCALL_'

/** `heartbeat.interval_seconds` → `ROLLCALL_HEARTBEAT_INTERVAL_SECONDS`. */
export const environmentName = (key: string): string => PREFIX + key.replace('.', '_').toUpperCase()

/** Variables that are no settings: those that commands read, and those that `run` and `dev` set for their children. */
export const OTHERS = [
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

/** Windows ignores the case of names, but lists them as they were written. */
export const variablesIn = (environment: Environment): readonly (readonly [string, string | undefined])[] =>
  Object.entries(environment).map(([name, text]) => [process.platform === 'win32' ? name.toUpperCase() : name, text])

/** Returns the variables that seem meant for rollcall, and are either settings or mistakes. */
export const otherVariables = (
  environment: Environment,
): readonly { variable: string; prefix: string; name: string }[] =>
  variablesIn(environment).flatMap(([variable, text]) => {
    const [, prefix, name = ''] = /^(\W*rol+[_-]?cal+[_-])(.{1,200})$/i.exec(variable) ?? []
    if (prefix === undefined || text === undefined || isServiceLink(variable, text) || TOOLS.test(name)) return []
    return prefix === PREFIX && OTHERS.includes(name) ? [] : [{ variable, prefix, name }]
  })
