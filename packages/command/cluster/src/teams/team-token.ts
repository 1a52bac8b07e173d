import {
  type Connection,
  type Invocation,
  lifetimeMs,
  limitedScopes,
  scopeOption,
  toolsOption,
  withDataOptions,
} from '@rollcall/connection'
import { formatTeamToken, parseTeamToken, type Scope, type Selection } from '@rollcall/protocol'
import { type Terminal, UsageError } from '@rollcall/terminal'
import type { Command } from 'commander'
import { type Minted, mintClusterToken, notesOn } from '../tokens/new-token.ts'
import { findParent, type Parent } from '../tokens/parent.ts'
import { findTeam, type TeamKeyOptions, teamKey, withTeamName } from '../tokens/team-keys.ts'

export interface TeamTokenOptions extends TeamKeyOptions {
  readonly note: string
  readonly scope?: readonly Scope[]
  readonly tools?: Selection
  readonly expires?: number
  readonly compose?: string
  /** False with --no-key. */
  readonly key?: boolean
}

export interface TeamToken {
  readonly minted: Minted
  /** The text to hand over. Unlike `minted.token`, it can carry the key of the team. */
  readonly token: string
  readonly hasKey: boolean
  /** The folder of a watcher into which the token was written, if `compose` asked for one. */
  readonly folder: string | undefined
}

/** The team by its id or its name, and its key if the new token gets it. */
interface ForTeam {
  readonly team: string
  readonly seed: Uint8Array | undefined
}

const USUAL_SCOPES: readonly Scope[] = ['search', 'register', 'call']

/** `rollcall team token`: prints the one text that a person or a watcher of a team needs. */
export const teamToken = (command: Command) => {
  withDataOptions(
    withTeamName(
      command.description('create a token of a team, with the cluster key or a parent token; it is shown only once'),
    ),
  )
    .option('--note <text>', 'who or what has the token; the audit log shows it', '')
    .option(
      '--expires <time>',
      'lifetime, such as 12h or 90d (default: until revoked, and 90d for the child of a parent)',
      lifetimeMs,
    )
    .addOption(scopeOption([...USUAL_SCOPES, 'mint'], 'Default: the first three'))
    .addOption(toolsOption())
    .option(
      '--compose <dir>',
      'write the token and a Compose file for a watcher into this new folder, instead of printing it',
    )
    .option('--no-key', 'leave out the key of the team, for a deployment that has the secret of one service')
    .option('--from-key <file>', 'key of a team that was created with --from-key')
  return async ({ terminal, connection }: Invocation, name: string, options: TeamTokenOptions): Promise<undefined> => {
    const { minted, token, hasKey, folder } = await createTeamToken(terminal, connection, name, options)
    const until = minted.expires_at === undefined ? '' : ` until ${minted.expires_at}`
    if (folder !== undefined) {
      return void terminal.result({
        json: { ...minted, token: undefined, team: name, has_key: hasKey, folder },
        quiet: [folder],
        human: [`wrote ${folder}, with the token ${minted.id} of ${name}${until}`],
        notes: [
          'list your servers in its config/services.yaml, and run `docker compose up -d` in it',
          ...notesOn(minted),
        ],
      })
    }
    await terminal.secret({
      json: { ...minted, token, team: name, has_key: hasKey },
      quiet: [token],
      human: [token],
      notes: [
        `token ${minted.id} may ${minted.scopes.join(', ')} for ${name}${until}; it is not shown again. Clients read it from ROLLCALL_TOKEN`,
        ...notesOn(minted),
        ...(options.note === '' ? ['it has no --note, so the audit log will show only its id'] : []),
      ],
    })
  }
}

/** Signs with the user's parent token if there is one, and otherwise with the cluster key. */
export const createTeamToken = async (
  terminal: Terminal,
  connection: Connection,
  name: string,
  options: TeamTokenOptions,
): Promise<TeamToken> => {
  const { note, expires, tools } = options
  const given = tools === undefined ? options.scope : limitedScopes(options.scope)
  const parent = await findParent(connection, options, given?.includes('mint') === true)
  const scopes = given ?? usualScopesUnder(parent)
  const wantsKey = options.key !== false && scopes.includes('register')
  const { team, seed } = parent
    ? ofParent(terminal, parent, name, wantsKey)
    : await ofClusterKey(connection, name, options, wantsKey)
  const folder = options.compose === undefined ? undefined : terminal.path(options.compose, '--compose')
  if (folder !== undefined && !scopes.includes('register')) throw new UsageError('a watcher needs the scope register.')
  const writeWatcher =
    folder &&
    (await (await import('../machines/watcher-folder.ts')).prepareWatcherFolder(terminal, connection, folder, name))
  const minted = await mintClusterToken(terminal, connection, parent ?? options, {
    scopes,
    teams: [team],
    lifetimeMs: expires,
    note,
    tools,
  })
  const token = seed === undefined ? minted.token : formatTeamToken({ token: minted.token, team: name, seed })
  if (writeWatcher) await writeWatcher(token)
  return { minted, token, hasKey: seed !== undefined, folder }
}

const usualScopesUnder = (parent: Parent | undefined): readonly Scope[] => {
  const held = parent?.rights.scopes ?? ['admin']
  const scopes = USUAL_SCOPES.filter((scope) => held.includes(scope) || held.includes('admin'))
  if (scopes.length === 0)
    throw new UsageError(`the parent has none of the scopes ${USUAL_SCOPES.join(', ')} to pass on.`)
  return scopes
}

const ofClusterKey = async (
  connection: Connection,
  name: string,
  options: TeamTokenOptions,
  wantsKey: boolean,
): Promise<ForTeam> => {
  const { id: keyId, seed } = await teamKey(connection, name, options)
  const { developer_id: teamId } = await findTeam(connection, name)
  if (keyId !== teamId && options.fromKey !== undefined)
    throw new UsageError(`${options.fromKey} is not the key of the team ${name}.`)
  if (keyId !== teamId && wantsKey)
    throw new UsageError(
      `the team ${name} was created from a key file: pass it as --from-key, or pass --no-key. If the cluster key was replaced without the key of this team, \`rollcall cluster rekey --team-tokens FILE\` adds it.`,
    )
  return { team: teamId, seed: wantsKey ? seed : undefined }
}

/** A parent can pass on only the key that its own text has. */
const ofParent = (terminal: Terminal, { token }: Parent, name: string, wantsKey: boolean): ForTeam => {
  const parsed = parseTeamToken(token)
  const seed = wantsKey && parsed.ok && parsed.value?.team === name ? parsed.value.seed : undefined
  if (wantsKey && seed === undefined)
    terminal.warn(
      `the parent lacks the key of ${name}, so the new token cannot create services; --no-key silences this`,
    )
  return { team: name, seed }
}
