import { isJsonObject, type JsonObject } from '@rollcall/protocol'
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

const clusterViews = (context: Context, tokens: readonly JsonObject[]): Views => {
  const rows = tokens.map(
    ({
      id,
      scopes,
      teams,
      created_at: created,
      expires_at: expires,
      expires_soon: isSoon,
      replaced_by: successor,
      note,
    }) => {
      const names = (Array.isArray(teams) ? teams : [])
        .filter(isJsonObject)
        .map((team) => team.handle ?? team.developer_id)
      const hasEnded = typeof expires === 'string' && Date.parse(expires) <= context.nowMs()
      const end = hasEnded ? `${expires} (expired)` : `${expires ?? 'never'}${isSoon ? ' (expires soon)' : ''}`
      return [
        id,
        scopes,
        names.join(',') || '-',
        created,
        successor ? `${end}, replaced by ${successor}` : end,
        note,
      ].map(String)
    },
  )
  return {
    json: tokens,
    quiet: tokens.map(({ id }) => String(id)),
    human:
      rows.length === 0
        ? ['the cluster has no tokens']
        : table(['ID', 'SCOPES', 'TEAMS', 'CREATED', 'EXPIRES', 'NOTE'], rows),
  }
}
