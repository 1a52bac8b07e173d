/** `rollcall connect --write`: adds entries that start `rollcall mcp` to the person's own file of an editor. */
import { isUtf8 } from 'node:buffer'
import { createHash } from 'node:crypto'
import { accessSync, constants, existsSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import type { Connection } from '@rollcall/connection'
import { makeUserFolder, readInputFile, writeUserFile } from '@rollcall/identity/node'
import { EDITORS, type EditorName, REACHING, serviceUrlOf } from '@rollcall/known-editors'
import { type JsonObject, objectAt, withoutTeamKey } from '@rollcall/protocol'
import { CommandError, type Environment, EXIT, homeOf, type Terminal, UsageError } from '@rollcall/terminal'
import { FILE_MIB_MAX } from '@rollcall/watcher/file'
import { clusterOptions, ownNode, ownScript } from '../bridge/own-command.ts'
import { contentOf, type EditorFile, withEntry, withSetting } from './edit.ts'
import type { Installation } from './layers.ts'

export interface Wanted {
  /** Of the entry. */
  readonly name: string
  /** TEAM/NAME. Undefined stands for all services. */
  readonly service?: string
  /** Of tools, for an entry without a service. */
  readonly selection?: string | undefined
}

export interface Written {
  readonly entries: readonly { readonly name: string; readonly change: 'added' | 'changed' | 'unchanged' }[]
  /** The file from which the entries read a token. Without one, they use the login. */
  readonly tokenFile: string | undefined
  /** Says what else has changed in the file. */
  readonly note: string | undefined
}

const BYTE_ORDER_MARK = /^\uFEFF/
/** The command may need these to reach a node, and many editors start a server without the variables of the shell. */
const NETWORK_VARIABLE = /^(?:NODE_EXTRA_CA_CERTS|NODE_USE_SYSTEM_CA|(?:HTTPS?|NO)_PROXY)$/i

/** @throws UsageError or CommandError, and has then changed no file of the editor. */
export const writeEntries = (
  terminal: Terminal,
  connection: Connection,
  { editor, file: path }: Installation,
  wanted: readonly Wanted[],
): Written => {
  const { token } = connection
  const { table, format, setting } = EDITORS[editor]
  const tokenFile = token && resolve(connection.given.file?.path ?? savedTokenPath(terminal, connection))
  const options = [...clusterOptions(connection.registries), ...(tokenFile ? ['--token-file', tokenFile] : [])]
  try {
    const text = read(path)
    let file: EditorFile = { path, text: text.replace(BYTE_ORDER_MARK, ''), table, isToml: format === 'toml' }
    const dropped: string[] = []
    const entries = wanted.map(({ name, service, selection }): Written['entries'][number] => {
      const [before, old] = [file.text, objectAt(contentOf(file), file.table)[name]]
      if (old !== undefined && service !== undefined && !leadsTo(objectAt(old), service))
        throw new UsageError(`${path} already has another server with the name ${name}; remove or rename that entry`)
      if (selection === undefined && hasSelection(objectAt(old))) dropped.push(name)
      const args = [
        ownScript(),
        'mcp',
        ...(service ? [service] : []),
        ...(selection ? ['--tools', selection] : []),
        ...options,
      ]
      file = { ...file, text: withEntry(file, name, changesOf(editor, objectAt(old), args, terminal.environment)) }
      return { name, change: old === undefined ? 'added' : file.text === before ? 'unchanged' : 'changed' }
    })
    if (token && tokenFile && connection.given.file === undefined)
      write(tokenFile, `${withoutTeamKey(token)}\n`, { isSecret: true })
    const edited = setting ? withSetting(file, setting.name, setting.value) : file.text
    const whole = (BYTE_ORDER_MARK.exec(text)?.[0] ?? '') + edited
    if (whole !== text) write(path, whole, { isPrivate: true })
    for (const name of dropped)
      terminal.warn(
        `the entry ${name} had a selection, and now has all tools that you may use; to limit it again, add --tools`,
      )
    return { entries, tokenFile, note: edited === file.text ? undefined : setting?.note }
  } catch (cause) {
    const reason =
      cause instanceof UsageError
        ? cause.message
        : `cannot change ${path}: ${cause instanceof Error ? cause.message : cause}`
    throw new CommandError({
      code: 'not_written',
      exit: EXIT.failed,
      message: `${reason}. The file is as it was`,
      cause,
    })
  }
}

/** An earlier entry has the address of the service, or starts the bridge for it. */
const leadsTo = (entry: JsonObject, service: string): boolean => {
  const [words, [team = '', name = '']] = [Object.values(entry).flat().map(String), service.split('/')]
  return words.some(
    (word, at) => word.endsWith(serviceUrlOf('', team, name)) || (word === service && words[at - 1] === 'mcp'),
  )
}

const hasSelection = (entry: JsonObject): boolean =>
  Object.values(entry)
    .flat()
    .some((word) => typeof word === 'string' && /^--tools(?:=|$)|\/mcp\?tools=/.test(word))

const changesOf = (
  editor: EditorName,
  old: JsonObject,
  args: readonly string[],
  environment: Environment,
): JsonObject => {
  const { program, variablesMember: member = 'env' } = EDITORS[editor]
  // The address of a proxy can have a password, and the entry of `mcp-remote` has had the token.
  const passed = Object.entries(environment).filter(
    ([name, value]) => NETWORK_VARIABLE.test(name) && value && !(/proxy$/i.test(name) && value.includes('@')),
  )
  const variables = [...Object.entries(objectAt(old, member)).filter(([name]) => name !== 'AUTHORIZATION'), ...passed]
  return {
    ...Object.fromEntries(REACHING.map((name) => [name, undefined])),
    ...(program?.(ownNode(), args) ?? { command: ownNode(), args }),
    [member]: variables.length > 0 ? Object.fromEntries(variables) : undefined,
  }
}

/** One for each cluster, so that a new token reaches all editors. */
const savedTokenPath = ({ environment }: Terminal, { registries: { context, urls } }: Connection): string => {
  const name = createHash('sha256')
    .update(context ?? urls.toSorted().join())
    .digest('hex')
    .slice(0, 12)
  return join(homeOf(environment), '.rollcall', `editor-${name}.token`)
}

/** Unlike `readTextFile`, it keeps the line ends and the byte order mark, which the new text must have too. */
const read = (path: string): string => {
  if (!existsSync(path)) return ''
  // A file that is read-only is managed by something else, such as Nix.
  accessSync(path, constants.W_OK)
  const bytes = readInputFile(path, FILE_MIB_MAX)
  if (!isUtf8(bytes) || bytes.includes(0)) throw new UsageError(`${path} is not in UTF-8; save it in that encoding`)
  return bytes.toString()
}

const write: typeof writeUserFile = (path, text, options) => {
  makeUserFolder(dirname(path))
  writeUserFile(path, text, options)
}
