/** Reads a service that the watcher runs itself. Only its own file can name a program: no label, record or caller. */
import { resolve } from 'node:path'
import { isJsonObject, type Json, type JsonObject } from '@rollcall/protocol'
import { likelySecrets } from '@rollcall/upstream'
import type { Environment } from '../input.ts'
import type { Target } from '../target.ts'
import { Members } from './members.ts'
import { IN_FILE, parseService, type ServiceContext, ServiceError } from './service.ts'

export interface FilePlace {
  /** Start of relative paths. */
  readonly folder: string
  readonly environment: Environment
  /** The watcher has `--start`. */
  readonly mayStart: boolean
}

export const MEMBERS = ['command', 'args', 'env', 'inherit_env', 'cwd']
const VARIABLE = /(\$?)\$\{(\w+)(?::-([^}]*))?\}/g

/** Like `parseService`, with the members of a program. @throws ServiceError */
export const parseFileService = (
  written: JsonObject,
  own: JsonObject,
  place: FilePlace,
  context: Pick<ServiceContext, 'spelling' | 'needsUrl'> = {},
): Target => {
  const spelling = { ...(context.spelling ?? IN_FILE), others: MEMBERS }
  const { command = null, args: _args, env: _env, inherit_env: _inherits, cwd: _cwd, ...rest } = written
  const { environment, mayStart } = place
  if (command === null) {
    const idle = MEMBERS.find((member) => own[member] !== undefined)
    if (idle !== undefined) throw new ServiceError(idle, `${idle} needs a command`)
    return parseService(rest, environment, { ...context, own, spelling, folder: place.folder })
  }
  const remote = ['url', 'connect'].find((member) => rest[member] !== undefined)
  if (remote !== undefined) throw new ServiceError(remote, `a service has a command or a ${remote}, not both`)
  const program = programOf(written, place)
  const local = { ...rest, transport: 'stdio', protocol: 'mcp' }
  if (rest.openapi) throw new ServiceError('openapi', 'a service has a command or openapi, not both')
  if (mayStart) return parseService(local, environment, { own, spelling, program })
  const target = parseService(local, environment, { own: {}, spelling })
  return { ...target, callable: undefined, warnings: ['its command runs only if the watcher has --start'] }
}

/** Returns a word that `command`, `args` and `cwd` pass on as it is. */
export const literal = (word: string): string => word.replace(/\$\{\w+(?::-[^}]*)?\}/g, '$$$&')

const programOf = (written: JsonObject, { folder, environment }: FilePlace): Partial<Target> => {
  const [args, env] = [written.args ?? [], written.env ?? {}]
  if (!Array.isArray(args)) throw new ServiceError('args', 'args is not a list; write one item for each argument')
  if (!isJsonObject(env)) throw new ServiceError('env', 'env is not a mapping; expected lines of the form NAME: VALUE')
  const unset: string[] = []
  // Unlike in a header, spaces and empty values count.
  const expand = (member: string, value: Json | undefined): string => {
    if (typeof value === 'object')
      throw new ServiceError(member, `${member} has a list, a mapping or null; expected a text`)
    return String(value).replace(VARIABLE, (all, doubled: string, name: string, fallback: string | undefined) => {
      if (doubled !== '') return all.slice(1)
      const known = fallback === undefined ? environment[name] : environment[name] || fallback
      if (known === undefined) unset.push(name)
      return known ?? ''
    })
  }
  const command = [expand('command', written.command), ...args.map((word: Json) => expand('args', word))]
  const variables = Object.fromEntries(
    Object.entries(env).map(([name, value]) => [name, value === null ? undefined : expand('env', value)]),
  )
  return {
    command,
    env: variables,
    inheritsEnv: new Members(written, undefined, '').isOn('inherit_env') === true,
    cwd: resolve(folder, expand('cwd', written.cwd ?? '')),
    secrets: likelySecrets(command, variables),
    down: unset[0] && `it is not started, because the environment variable ${unset[0]} is not set`,
  }
}
