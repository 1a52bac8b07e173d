import type { AdminToken } from '@rollcall/node'
import { type Command, Option } from 'commander'
import { type TokenFileOptions, tokenFile, withTokenFileOptions } from '../credentials/admin-token-file.ts'
import type { Context } from '../program/context.ts'

interface Options extends TokenFileOptions {
  readonly note: string
  readonly scope: AdminToken['scope']
}

const SCOPES: readonly AdminToken['scope'][] = ['admin', 'read']

/** `rollcall token mint`: creates a token and prints it once. The file stores only its hash. */
export const tokenMint = (command: Command) => {
  withTokenFileOptions(command.description('create an admin token; it is shown only once'))
    .option('--note <text>', 'purpose of the token, shown by `token list`', '')
    .addOption(
      new Option('--scope <scope>', 'permissions: all, or only to read metrics').choices(SCOPES).default('admin'),
    )
  return async (context: Context, options: Options): Promise<undefined> => {
    const file = await tokenFile(context, options)
    const { mintToken } = await import('@rollcall/node/admin-tokens')
    const { token, entry } = mintToken(file, options.note, options.scope)
    const { id, scope, createdAt, note } = entry
    context.result({ json: { id, token, scope, created_at: createdAt, note, file }, quiet: [token], human: [token] })
    context.note(
      `saved the hash of token ${id} in ${file}; the token is not shown again. Nodes that use this file accept it immediately`,
    )
  }
}
