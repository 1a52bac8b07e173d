import type { Command } from 'commander'
import { type TokenFileOptions, tokenFile, withTokenFileOptions } from '../credentials/admin-token-file.ts'
import { table } from '../output/table.ts'
import type { Context } from '../program/context.ts'

/** `rollcall token list`: lists the ids, scopes and notes of admin tokens. The tokens themselves are not stored. */
export const tokenList = (command: Command) => {
  withTokenFileOptions(command.description('list the admin tokens of a node'))
  return async (context: Context, options: TokenFileOptions): Promise<undefined> => {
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
      human: tokens.length === 0 ? [`no tokens in ${file}`] : table(['ID', 'SCOPE', 'CREATED', 'NOTE'], rows),
    })
  }
}
