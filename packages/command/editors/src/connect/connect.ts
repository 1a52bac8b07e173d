/** Prints the entry with which an editor reaches the tools of a cluster, or writes one into its file. */
import { existsSync } from 'node:fs'
import { dirname } from 'node:path'
import { type Connection, loginFileOf, readLogins } from '@rollcall/connection'
import {
  type Access,
  EDITORS,
  type EditorName,
  type EditorServer,
  entryNotes,
  fileLines,
  mcpUrlOf,
  serviceUrlOf,
} from '@rollcall/known-editors'
import { formatSelection, type Selection } from '@rollcall/protocol'
import { CommandError, EXIT, type Terminal } from '@rollcall/terminal'
import { ownCommandLine } from '../bridge/own-command.ts'
import { accessOf, checkNode, tokenNotes } from './access.ts'
import { checkSelection } from './check-selection.ts'
import { installationOf } from './editor-argument.ts'
import type { Installation } from './layers.ts'
import { findOffered, type Named, named } from './services.ts'
import type { Wanted } from './write.ts'

export interface ConnectOptions {
  readonly write?: true
  readonly file?: string
  readonly tools?: Selection
}

const WITH_WRITE = 'With --write, this command sets the editor up for you, with the login or token that it has itself.'

const ONE_NODE =
  'If the cluster has more nodes, repeat this with --registry URL for each, so that the editor goes on when one fails.'

/** @param names the services that get an entry of their own. */
export const connectEditor = async (
  terminal: Terminal,
  given: Connection,
  editor: EditorName,
  names: readonly string[],
  { write, file, tools }: ConnectOptions,
): Promise<undefined> => {
  const selection = tools && formatSelection(tools)
  given.forgoAdminToken()
  const connection = write ? atLastLogin(terminal, given) : given
  const access = await accessOf(terminal, connection)
  const node = connection.client().registry
  await checkNode(terminal, connection, node)
  const services = named(await Promise.all(names.map((name) => findOffered(terminal, connection, name, access))))
  const selected =
    selection && (await terminal.progress('checking the selection', checkSelection(terminal, connection, selection)))
  if (selected) terminal.note(`The selection has these tools now: ${selected.join(', ')}`)
  if (write)
    return addEntries(
      terminal,
      connection,
      installationOf(terminal, editor, file),
      wantedOf(services, selection),
      access,
    )
  const servers: readonly EditorServer[] =
    services.length === 0
      ? [{ name: 'rollcall', url: mcpUrlOf(node, selection) }]
      : services.map(({ entry, team, name }) => ({ name: entry, url: serviceUrlOf(node, team, name) }))
  const lines = fileLines(editor, servers, access)
  const notes = [...entryNotes(editor, servers[0]?.name ?? '', access), ...tokenNotes(connection, access), WITH_WRITE]
  terminal.result({
    json: { editor, file: EDITORS[editor].file, servers, text: `${lines.join('\n')}\n`, notes },
    quiet: lines,
    human: lines,
    notes,
  })
}

/** After `rollcall login --registry URL`, nobody means the node that a command assumes on this machine. */
const atLastLogin = (terminal: Terminal, connection: Connection): Connection => {
  if (connection.registries.source !== 'default' || connection.hasTokenOrLogin) return connection
  const logins = readLogins(loginFileOf(terminal.environment))
  const last = logins.ok ? logins.value.at(-1) : undefined
  return last === undefined ? connection : connection.at(last.registries)
}

const wantedOf = (services: readonly Named[], selection: string | undefined): readonly Wanted[] =>
  services.length === 0
    ? [{ name: 'rollcall', selection }]
    : services.map(({ entry, team, name }) => ({ name: entry, service: `${team}/${name}` }))

const addEntries = async (
  terminal: Terminal,
  connection: Connection,
  installation: Installation,
  wanted: readonly Wanted[],
  { by }: Access,
): Promise<undefined> => {
  // Imported on demand: other commands start faster without the parsers.
  const { writeEntries } = await import('./write.ts')
  const { editor, file } = installation
  const { title } = EDITORS[editor]
  const isNewFolder = !existsSync(dirname(file))
  const { entries, tokenFile, note } = writeEntries(terminal, connection, installation, wanted)
  await requireInForce(
    installation,
    wanted.map(({ name }) => name),
  )
  const { registries } = connection
  const login = connection.login?.saved()
  const hasNodeToken = registries.urls.some((url) => connection.nodeToken(url) !== undefined)
  const credential = tokenFile
    ? `with the token in ${tokenFile}`
    : login?.ok
      ? `as ${login.value.name}`
      : hasNodeToken
        ? 'with the token that the node saves on this machine'
        : 'without a login'
  const condition = file === installationOf(terminal, editor, undefined).file ? '' : ' if it reads that file'
  const missing =
    by === 'login'
      ? `log in before you start it: \`${ownCommandLine(['login'], registries)}\``
      : `it cannot call tools yet, so run this again with --token TOKEN. ${tokenNotes(connection, { by }).join(' ')}`
  terminal.result({
    json: { editor, file, entries, registries: registries.urls, token_file: tokenFile },
    quiet: [file],
    human: [
      ...entries.map(({ name, change }) =>
        change === 'unchanged' ? `${file} already has the entry ${name}` : `${change} the entry ${name} in ${file}`,
      ),
      `${title} reaches ${registries.urls.join(', ')} ${credential}${condition}; restart it if it is running`,
    ],
    notes: [
      ...(note ? [note] : []),
      ...(isNewFolder
        ? [`${dirname(file)} did not exist. If ${title} keeps its servers elsewhere, name that file with --file.`]
        : []),
      ...(registries.urls.length === 1 ? [ONE_NODE] : []),
    ],
  })
  if (tokenFile === undefined && !login?.ok && !hasNodeToken) terminal.warn(missing)
}

/** The new entries stay, so that they count as soon as the person has removed what is in their way. @throws CommandError */
const requireInForce = async (installation: Installation, names: readonly string[]): Promise<void> => {
  const { obstaclesTo } = await import('./in-force.ts')
  const obstacles = obstaclesTo(installation, names)
  if (obstacles.length === 0) return
  const { editor, file } = installation
  const steps = obstacles.map(({ cause, remedy }, at) => `(${at + 1}) ${cause}; ${remedy}.`)
  throw new CommandError({
    code: 'not_in_force',
    exit: EXIT.failed,
    message: `${names.join(', ')} is now in ${file}, but ${EDITORS[editor].title} may not use it: ${steps.join(' ')}`,
    details: { file, obstacles },
  })
}
