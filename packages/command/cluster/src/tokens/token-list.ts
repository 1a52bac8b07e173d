import type { TokenJson } from '@rollcall/answers'
import { RollcallError } from '@rollcall/client'
import { type Connection, hasClusterKey, hasGivenToken, type Invocation } from '@rollcall/connection'
import { CommandError, type Terminal, table, UsageError, type Views } from '@rollcall/terminal'
import { underParents } from '@rollcall/utils'
import type { Command } from 'commander'
import { atOwnNode, ownTokenFile, type TokenFileOptions, tokenFile, withTokenFileOptions } from './admin-token-file.ts'
import { listClusterTokens } from './cluster-tokens.ts'

interface ListViews extends Views {
  readonly json: readonly unknown[]
}

/** `rollcall token list`: lists the ids, scopes and notes of tokens. The tokens themselves are not stored. */
export const tokenList = (command: Command) => {
  withTokenFileOptions(
    command.description("list the tokens of the cluster, and on a node's machine also those of that node"),
    {
      cluster: 'list only the tokens of the cluster, and fail if they cannot be read',
      file: 'list only the tokens of a single node, from this admin token file',
    },
  )
  return async ({ terminal, connection: given }: Invocation, options: TokenFileOptions): Promise<undefined> => {
    const connection = await atOwnNode(given, options)
    const isOfNode = options.file !== undefined
    terminal.result(
      await (isOfNode ? nodeViews(await tokenFile(terminal, options)) : allViews(terminal, connection, options)),
    )
  }
}

const allViews = async (terminal: Terminal, connection: Connection, options: TokenFileOptions): Promise<Views> => {
  const file = options.cluster === true ? undefined : await ownTokenFile(terminal, options)
  if (file === undefined) return clusterViews(await listClusterTokens(connection, options))
  const own = await nodeViews(file)
  const tokens = await clusterTokensIfAny(connection, options)
  if (tokens === undefined) return own
  const cluster = clusterViews(tokens)
  if (own.json.length === 0) return cluster
  return {
    json: [...cluster.json, ...own.json],
    quiet: [...cluster.quiet, ...own.quiet],
    human: [...cluster.human, '', ...own.human],
  }
}

/** The tokens of a node can be listed while it is stopped, and without a credential. */
const clusterTokensIfAny = async (
  connection: Connection,
  options: TokenFileOptions,
): Promise<readonly TokenJson[] | undefined> => {
  const hasKey = await hasClusterKey(connection, options)
  if (!hasKey && !hasGivenToken(connection)) {
    connection.surroundings.warn(
      "the cluster's tokens are not listed: that needs the cluster key, or the token or login of an admin",
    )
    return undefined
  }
  try {
    // Here --data names the node, and does not insist on its key.
    return await listClusterTokens(connection, hasKey ? options : {})
  } catch (error) {
    if (!(error instanceof RollcallError || error instanceof CommandError || error instanceof UsageError)) throw error
    connection.surroundings.warn(`the cluster's tokens are not listed: ${error.message}`)
    return undefined
  }
}

const nodeViews = async (file: string): Promise<ListViews> => {
  const { listTokens } = await import('@rollcall/node/admin-tokens')
  const tokens = listTokens(file).map(({ id, scope, createdAt, note }) => ({ id, scope, created_at: createdAt, note }))
  const rows = tokens.map(({ id, scope, created_at, note }) => [id, scope, created_at, note])
  return {
    json: tokens,
    quiet: tokens.map(({ id }) => id),
    human:
      tokens.length === 0
        ? [`no tokens in ${file}`]
        : [`only at the node that reads ${file}:`, ...table(['ID', 'SCOPE', 'CREATED', 'NOTE'], rows)],
  }
}

const clusterViews = (tokens: readonly TokenJson[]): ListViews => {
  const hasTools = tokens.some(({ tools }) => tools !== undefined)
  const rows = underParents(tokens).map((token) => [
    token.parent === undefined ? token.id : `└ ${token.id}`,
    token.scopes.join(),
    token.teams.map((team) => team.handle ?? team.developer_id).join() || '-',
    token.created_at,
    endOf(token, Date.now()),
    token.note,
    ...(hasTools ? [token.tools ?? '-'] : []),
  ])
  const titles = ['ID', 'SCOPES', 'TEAMS', 'CREATED', 'EXPIRES', 'NOTE', ...(hasTools ? ['TOOLS'] : [])]
  return {
    json: tokens,
    quiet: tokens.map(({ id }) => id),
    human: rows.length === 0 ? ['the cluster has no tokens'] : table(titles, rows),
  }
}

const endOf = (
  { expires_at: expires, expires_soon: isSoon, replaced_by: successor }: TokenJson,
  nowMs: number,
): string => {
  const hasEnded = expires !== undefined && Date.parse(expires) <= nowMs
  const end = hasEnded ? `${expires} (expired)` : `${expires ?? 'never'}${isSoon ? ' (expires soon)' : ''}`
  return successor ? `${end}, replaced by ${successor}` : end
}
