/** The environment variables of a local server. */
import { compareText, isSecretName } from '@rollcall/protocol'
import type { Environment } from '../types.ts'
import { RUN_VARIABLE } from './descendants.ts'

export interface EnvironmentOptions {
  /** Default: that of this process. The server gets only what programs need to run. */
  readonly env?: Environment | undefined
  /** Set by the owner, on top of `env`. */
  readonly ownEnv?: Environment | undefined
  /** The server gets all of `env`, except rollcall's own variables, which hold secrets. */
  readonly inheritsEnv?: boolean | undefined
}

const NEEDED = [
  'HOME|LOGNAME|PATH|PWD|SHELL|TERM|USER|LANG|LANGUAGE|LC_[A-Z]+|TZ|TMPDIR|TMP|TEMP|XDG_[A-Z]+_(?:HOME|DIRS?)',
  // The way out of a company's network.
  '(?:HTTPS?|ALL|NO)_PROXY|NODE_USE_ENV_PROXY|SSL_CERT_(?:FILE|DIR)|NODE_EXTRA_CA_CERTS|(?:REQUESTS|CURL)_CA_BUNDLE',
  // Where interpreters find their libraries, and Docker its engine.
  'LD_LIBRARY_PATH|NODE_PATH|PYTHON(?:PATH|HOME)|VIRTUAL_ENV|CONDA_PREFIX|(?:JAVA|VOLTA)_HOME|(?:PYENV|DOTNET)_ROOT',
  'DOCKER_(?:HOST|CONTEXT|CONFIG|CERT_PATH|TLS_VERIFY)',
  // Windows.
  '(?:LOCAL)?APPDATA|COMSPEC|HOME(?:DRIVE|PATH)|PATHEXT|PROGRAMDATA|(?:COMMON)?PROGRAM(?:FILES(?:\\(X86\\))?|W6432)',
  'SYSTEM(?:DRIVE|ROOT)|USER(?:DOMAIN|NAME|PROFILE)|WINDIR|ALLUSERSPROFILE|PSMODULEPATH',
  'COMPUTERNAME|OS|NUMBER_OF_PROCESSORS|PROCESSOR_ARCHITECTURE',
]
const IS_NEEDED = new RegExp(`^(?:${NEEDED.join('|')})$`, 'i')

/** Windows ignores the case of names, and calls its own variable `Path`. */
const keyOf = (name: string): string => (process.platform === 'win32' ? name.toUpperCase() : name)

type Variable = readonly [name: string, value: string | undefined]

/** A later variable replaces an earlier one. Given both `Path` and `PATH`, Node would pass on `PATH` to a program for Windows. */
export const variablesOf = (variables: readonly Variable[]): NodeJS.ProcessEnv =>
  Object.fromEntries(new Map(variables.map((variable) => [keyOf(variable[0]), variable])).values())

/** The password of a proxy is a secret of the watcher, and a function of the shell is code. */
export const isHarmless = (name: string, value: string): boolean =>
  IS_NEEDED.test(name) && !/^\(\)|^(?:\w+:\/\/)?[^\s/@]*:[^\s@]*@/.test(value)

const isOwn = (name: string): boolean => keyOf(name).startsWith('ROLLCALL_')

/** Shells and npm set these for every program, so they would only bury the one that a server lacks. */
const NOISE =
  /^(?:_|OLDPWD|SHLVL|LS_COLORS|COLOR(?:TERM)?|HOSTNAME|INIT_CWD|TERM_\w+|LESS\w*|npm_(?!config_registry)\w+)$/

/** Returns the names of the variables that a server would get only with `inheritsEnv`. Likely secrets come first. */
export const withheldNames = ({
  env = process.env,
  ownEnv = {},
  inheritsEnv,
}: EnvironmentOptions): readonly string[] => {
  if (inheritsEnv === true) return []
  const named = new Set(Object.keys(ownEnv).map(keyOf))
  return Object.entries(env)
    .filter(([name, value]) => value !== undefined && !isHarmless(name, value) && !named.has(keyOf(name)))
    .map(([name]) => name)
    .filter((name) => !isOwn(name) && !NOISE.test(name))
    .sort((one, other) => Number(isSecretName(other)) - Number(isSecretName(one)) || compareText(one, other))
}

/** An editor gives these to every server, whatever else its file says. */
const INHERITED = ['HOME', 'LOGNAME', 'PATH', 'SHELL', 'TERM', 'USER']

export const environmentOf = (options: EnvironmentOptions, runId: string): NodeJS.ProcessEnv => {
  const { env = process.env, ownEnv = {}, inheritsEnv } = options
  const inherited = INHERITED.map((name): Variable => [name, process.env[name]])
  const given = Object.entries(env).filter(
    ([name, value]) => value !== undefined && (inheritsEnv === true ? !isOwn(name) : isHarmless(name, value)),
  )
  const runIds = [process.env[RUN_VARIABLE] ?? [], runId].flat().join(',')
  // The process gets no variable that is undefined.
  return variablesOf([...inherited, ...given, ...Object.entries(ownEnv), [RUN_VARIABLE, runIds]])
}
