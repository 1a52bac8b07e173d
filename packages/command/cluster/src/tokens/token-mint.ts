import {
  type Connection,
  hasClusterKey,
  type Invocation,
  lifetimeMs,
  limitedScopes,
  scopeOption,
  toolsOption,
} from '@rollcall/connection'
import { fitsInUrl, LIMITS, SCOPES, type Scope, type Selection } from '@rollcall/protocol'
import { collect, type Terminal, UsageError } from '@rollcall/terminal'
import type { Command } from 'commander'
import { atOwnNode, ownTokenFile, type TokenFileOptions, tokenFile, withTokenFileOptions } from './admin-token-file.ts'
import { mintClusterToken, notesOn, unprintedAdvice } from './new-token.ts'
import { findParent, hasParent } from './parent.ts'

interface Options extends TokenFileOptions {
  readonly note: string
  readonly scope?: readonly Scope[]
  readonly handle?: readonly string[]
  readonly tools?: Selection
  readonly expires?: number
}

/** `rollcall token mint`: creates a token and prints it once. Nodes store only its hash. */
export const tokenMint = (command: Command) => {
  command
    .description(
      "create a token that all nodes accept, and show it once; on a node's machine without the cluster key or a parent, only that node accepts it",
    )
    .option('--note <text>', 'purpose of the token, shown by `token list`', '')
    .addOption(scopeOption(SCOPES, 'Default: admin. A token of a single node has admin or read'))
    .option('--handle <team>', 'name or id of the team for which the token acts; repeatable', collect)
    .addOption(toolsOption())
    .option(
      '--expires <time>',
      'lifetime, such as 12h or 30d (default: until revoked, and 90d for the child of a parent)',
      lifetimeMs,
    )
  withTokenFileOptions(command, {
    cluster: 'without the cluster key or a parent, fail instead of creating a token of a single node',
    file: 'create a token of a single node, in this admin token file',
  })
  return async ({ terminal, connection }: Invocation, options: Options): Promise<undefined> => {
    if (options.file !== undefined) {
      if (!fitsOneNode(options))
        throw new UsageError(
          'a token of a single node has the scope admin or read, and no --handle, --tools or --expires; leave out --file.',
        )
      const file = await tokenFile(terminal, options)
      terminal.note(await mintForNode(terminal, options, file))
      return
    }
    const atNode = await atOwnNode(connection, options)
    const file = await fallbackFile(terminal, atNode, options)
    if (file === undefined) return void (await mintForCluster(terminal, atNode, options))
    // A warning shows with --quiet too, where a script may expect a token for all nodes.
    terminal.warn(`this machine has no valid cluster key, so ${await mintForNode(terminal, options, file)}`)
  }
}

const fitsOneNode = ({ scope = ['admin'], handle, tools, expires }: Options): boolean =>
  (scope.join() === 'admin' || scope.join() === 'read') && (handle ?? tools ?? expires) === undefined

/** Returns the token file of this machine's node, if nothing here can sign a token of the cluster and one of that node will do. */
const fallbackFile = async (
  terminal: Terminal,
  connection: Connection,
  options: Options,
): Promise<string | undefined> => {
  if (options.cluster === true || !fitsOneNode(options)) return undefined
  if (hasParent(connection, options) || (await hasClusterKey(connection, options))) return undefined
  return ownTokenFile(terminal, options)
}

const mintForCluster = async (terminal: Terminal, connection: Connection, options: Options): Promise<void> => {
  const { expires, tools } = options
  const scope: readonly Scope[] = tools === undefined ? (options.scope ?? ['admin']) : limitedScopes(options.scope)
  const parent = await findParent(connection, options, scope.includes('mint'))
  const teams = options.handle ?? parent?.rights.teams.map(({ developer_id }) => developer_id) ?? []
  if (parent === undefined && teams.length > 0 && scope.includes('admin'))
    throw new UsageError('an admin token cannot be limited to a team: omit --handle, or use --scope register.')
  if (teams.length > LIMITS.teamsMax) throw new UsageError(`too many teams (limit ${LIMITS.teamsMax}).`)
  const rights = { scopes: scope, teams, lifetimeMs: expires, note: options.note, tools }
  const minted = await mintClusterToken(terminal, connection, parent ?? options, rights)
  const { id, token, expires_at: expiresAt } = minted
  const isForZynd = fitsInUrl({ scopes: scope, teams })
  const zyndUrl = `${connection.registries.urls[0]}/t/${token}`
  await terminal.secret({
    json: { ...minted, ...(isForZynd && { zynd_registry_url: zyndUrl }) },
    quiet: [token],
    human: [token],
    notes: [
      `the token ${id} with the ${scope.length === 1 ? 'scope' : 'scopes'} ${scope.join(', ')} works at all nodes until ${expiresAt ?? 'it is revoked'}; it is not shown again. Clients read it from ROLLCALL_TOKEN`,
      ...notesOn(minted),
      ...(isForZynd ? [`for Zynd's SDKs, which send no token: ZYND_REGISTRY_URL=${zyndUrl}`] : []),
    ],
  })
}

/** Prints the token. Returns the sentence that says where it works. */
const mintForNode = async (terminal: Terminal, options: Options, file: string): Promise<string> => {
  const scope = options.scope?.includes('read') ? 'read' : 'admin'
  const { mintToken } = await import('@rollcall/node/admin-tokens')
  const { token, entry } = mintToken(file, options.note, scope)
  const { id, createdAt, note } = entry
  terminal.changed(`created the token ${id}`)
  terminal.ifUnfinished(unprintedAdvice(id))
  await terminal.secret({
    json: { id, token, scope, created_at: createdAt, note, file },
    quiet: [token],
    human: [token],
  })
  return `the token ${id} with the scope ${scope} works only at the node that reads ${file}; it is not shown again`
}
