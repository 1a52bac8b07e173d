import type { Command } from 'commander'
import { type TokenFileOptions, tokenFile, withTokenFileOptions } from '../credentials/admin-token-file.ts'
import type { Context } from '../program/context.ts'
import { LocalError } from '../program/failure.ts'

/** `rollcall token revoke`: revokes an admin token. A running node rejects it from the next request on. */
export const tokenRevoke = (command: Command) => {
  withTokenFileOptions(
    command.description('revoke an admin token').argument('<id>', 'id of the token, as shown by `token list`'),
  )
  return async (context: Context, id: string, options: TokenFileOptions): Promise<undefined> => {
    const file = await tokenFile(context, options)
    const { revokeToken } = await import('@rollcall/node/admin-tokens')
    if (!revokeToken(file, id)) {
      throw new LocalError({ ok: false, code: 'not_found', message: `no token ${id} in ${file}` })
    }
    context.result({ json: { id, revoked: true, file }, quiet: [id], human: [`revoked ${id}`] })
  }
}
