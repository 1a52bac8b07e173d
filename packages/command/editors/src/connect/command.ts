/** `rollcall connect`: prints the entry with which an editor reaches the tools of a cluster, or writes one into its file. */

import { existsSync } from 'node:fs'
import { dirname } from 'node:path'
import { RollcallError, type ServiceDetail } from '@rollcall/client'
import type { Connection, Invocation } from '@rollcall/connection'
import { isEditorUrl, loginFileOf, mayOnlyCall, NOT_FOR_COMMANDS, readLogins, toolsOption } from '@rollcall/connection'
import { CLUSTER_TOKEN_PREFIX, formatSelection, objectAt, quoteText, type Selection } from '@rollcall/protocol'
import { fullNameOf, SERVICE_ARGUMENT } from '@rollcall/services'
import type { Terminal } from '@rollcall/terminal'
import { CommandError, EXIT, UsageError } from '@rollcall/terminal'
import {
  type Access,
  EDITOR_NAMES,
  EDITORS,
  type EditorName,
  type EditorServer,
  entryNameOf,
  entryNotes,
  fileLines,
  mcpUrlOf,
  serviceUrlOf,
} from '@rollcall/utils/editors'
import { Argument, type Command } from 'commander'
import { ownCommandLine } from '../bridge/own-command.ts'
import { checkSelection } from '../connect/check-selection.ts'
import { installationOf, parseEditor } from '../connect/editor-argument.ts'
import type { Installation } from '../connect/layers.ts'
import type { Wanted } from '../connect/write.ts'

interface Options {
  readonly write?: true
  readonly file?: string
  readonly tools?: Selection
}

const WITH_WRITE = 'With --write, this command sets the editor up for you, with the login or token that it has itself.'

const ONE_NODE =
  'If the cluster has more nodes, repeat this with --registry URL for each, so that the editor goes on when one fails.'

export const connect = (command: Command) => {
  command
    .description('connect an editor to the tools: print its configuration, or add it with --write')
    .addArgument(new Argument('<editor>', 'the editor or agent').choices(EDITOR_NAMES).argParser(parseEditor))
    .argument('[service...]', `${SERVICE_ARGUMENT}, to give it its own entry (default: one entry for all services)`)
    .addOption(toolsOption('give the editor these tools instead of the general ones'))
    .option(
      '--write',
      'add an entry for `rollcall mcp` to your own file of the editor, which then uses your login or token',
    )
    .option('--file <path>', 'with --write: change this file of the editor, such as that of a profile')
  return async (
    { terminal, connection: given }: Invocation,
    editor: EditorName,
    names: readonly string[],
    { write, file, tools }: Options,
  ): Promise<undefined> => {
    if (names.length > 0 && tools)
      throw new UsageError('name services or use --tools, not both; --tools also takes whole services.')
    if (file !== undefined && !write) throw new UsageError('--file needs --write.')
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
  const { writeEntries } = await import('../connect/write.ts')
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
  const { obstaclesTo } = await import('../connect/in-force.ts')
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

/** Who has a token of the cluster may have no account at its issuer. */
const accessOf = async (terminal: Terminal, connection: Connection): Promise<Access> => {
  // The key of a team follows the dot, and no editor needs it.
  const token = connection.token?.replace(/^(rcc_[^.]*)\..*/s, '$1')
  if (token?.startsWith(CLUSTER_TOKEN_PREFIX) || !(await hasIssuer(terminal, connection)))
    return { by: 'variable', token }
  const { editor } = await connection.client().read('/v1/login')
  return { by: 'login', client: objectAt(editor) }
}

const hasIssuer = async (terminal: Terminal, connection: Connection): Promise<boolean> => {
  try {
    await terminal.progress('asking the node', connection.client().read('/.well-known/oauth-protected-resource/mcp'))
    return true
  } catch (error) {
    if (!(error instanceof RollcallError)) throw error
    if (error.http !== 404) terminal.warn(`the entry is not checked, because the node did not answer: ${error.message}`)
    return false
  }
}

/** A node that does not answer has already caused a warning. */
const checkNode = async (terminal: Terminal, connection: Connection, node: string): Promise<void> => {
  const [info] = await Promise.allSettled([connection.client().read('/v1/info')])
  if ('value' in info) {
    if (info.value.mcp === false) terminal.warn(`${node} has http.mcp = false, so no editor can use it`)
  } else if (isEditorUrl(node)) terminal.warn(`the entry may not work: ${node} ${NOT_FOR_COMMANDS}`)
  else if (info.reason instanceof RollcallError && info.reason.http === 404)
    terminal.warn(`${node} is not the URL of a node, so the entry will not work; leave out a path such as /tools`)
}

const tokenNotes = (connection: Connection, { by, token }: Access): readonly string[] => {
  if (by === 'login')
    return ['To use a token instead of the login, run this command again with a team token in ROLLCALL_TOKEN.']
  const create = 'An operator can create such a token with `rollcall team token TEAM --data DIR --scope search,call`.'
  if (connection.team !== undefined)
    return [`Your token has the key of its team, so give the editor a token with fewer rights. ${create}`]
  if (token !== undefined) return []
  const isAtNode = connection.nodeToken(connection.client().registry) !== undefined
  return isAtNode ? [create, 'On this machine, `--write` adds an entry that needs no token.'] : [create]
}

interface Offered {
  readonly team: string
  readonly name: string
  /** The name that its owner gave it, if that of the service had to be longer or plainer. */
  readonly given: string | undefined
}

const findOffered = async (
  terminal: Terminal,
  connection: Connection,
  text: string,
  { by }: Access,
): Promise<Offered> => {
  let service: ServiceDetail
  try {
    service = await terminal.progress(`looking for ${text}`, findByEitherName(connection, text))
  } catch (error) {
    const [, team, name] = /^([^/]+)\/([^/]+)$/.exec(text) ?? []
    // Only the editor logs in, so this command may not read.
    const isHidden = by === 'login' && error instanceof RollcallError && error.code === 'unauthenticated'
    if (team === undefined || name === undefined) throw error
    if (isHidden) terminal.warn(`${text} is not checked, because this command has no token`)
    else if (await mayOnlyCall(connection, error))
      await connection.client().read(`/v1/tools?${new URLSearchParams({ service: text })}`)
    else throw error
    return { team, name, given: undefined }
  }
  const { developer_handle: team, name, instances, calls } = service
  if (team === undefined || !instances.some(({ callable }) => callable))
    throw new CommandError({
      code: 'forbidden',
      exit: EXIT.rejected,
      message: `${fullNameOf(service)} has no address at a node, because no team has made it callable. Its owner can do that with --callable, or \`callable: true\` in a file; \`rollcall info ${quoteText(text)}\` shows the address of the server`,
    })
  if (calls?.callable === false) terminal.warn(`${fullNameOf(service)} is not callable now: ${calls.cause}`)
  return { team, name, given: instances[0]?.labels?.['rollcall.name'] }
}

/** A watcher lists `fs` as `dev-fs`, and its owner knows it by the first name. */
const findByEitherName = async (connection: Connection, text: string): Promise<ServiceDetail> => {
  const client = connection.client()
  try {
    return await client.service(text)
  } catch (error) {
    if (!(error instanceof RollcallError) || error.code !== 'service_not_found' || text.includes(',')) throw error
    const { results } = await client.search({ labels: [`rollcall.name:${text}`], status: 'any' })
    const [id, other] = new Set(results.map(({ service_id: one }) => one))
    if (typeof id !== 'string' || other !== undefined) throw error
    return client.service(id)
  }
}

interface Named extends Offered {
  /** The name of its entry. */
  readonly entry: string
}

const named = (services: readonly Offered[]): readonly Named[] => {
  const distinct = [...new Map(services.map((one) => [`${one.team}/${one.name}`, one])).values()]
  const shortName = ({ name, given }: Offered): string => entryNameOf(given ?? name)
  return distinct.map((one) => {
    const isShared = distinct.some((other) => other !== one && shortName(other) === shortName(one))
    return { ...one, entry: isShared ? entryNameOf(`${one.team}-${one.name}`) : shortName(one) }
  })
}
