import type { TokenJson } from '@rollcall/answers'
import { underParents } from '@rollcall/utils'
import type { Command } from 'commander'
import { type TokenFileOptions, tokenFile, withTokenFileOptions } from '../credentials/admin-token-file.ts'
import { listClusterTokens } from '../credentials/cluster-tokens.ts'
import { table } from '../output/table.ts'
import type { Context, Views } from '../program/context.ts'

/** `rollcall token list`: lists the ids, scopes and notes of tokens. The tokens themselves are not stored. */
export const tokenList = (command: Command) => {
  withTokenFileOptions(command.description('list the tokens of a node or of the cluster'))
  return async (context: Context, options: TokenFileOptions): Promise<undefined> => {
    if (options.cluster === true)
      return void context.result(clusterViews(context, await listClusterTokens(context, options)))
    const file = await tokenFile(context, options)
    const { listTokens } = await import('@rollcall/node/admin-tokens')
    const tokens = listTokens(file).map(({ id, scope, createdAt, note }) => ({
      id,
      scope,
      created_at: createdAt,
      note,
    }))
    const rows = tokens.map(({ id, scope, created_at, note }) => [id, scope, created_at, note])
    context.result({
      json: tokens,
      quiet: tokens.map(({ id }) => id),
      human:
        tokens.length === 0
          ? [`no tokens in ${file}; --cluster lists those of the cluster`]
          : table(['ID', 'SCOPE', 'CREATED', 'NOTE'], rows),
    })
  }
}

const clusterViews = (context: Context, tokens: readonly TokenJson[]): Views => {
  const hasTools = tokens.some(({ tools }) => tools !== undefined)
  const rows = underParents(tokens).map((token) => [
    token.parent === undefined ? token.id : `└ ${token.id}`,
    token.scopes.join(),
    token.teams.map((team) => team.handle ?? team.developer_id).join() || '-',
    token.created_at,
    endOf(token, context.nowMs()),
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
