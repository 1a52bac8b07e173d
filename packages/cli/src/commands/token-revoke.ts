import { CLUSTER_TOKEN_PREFIX } from '@rollcall/protocol'
import type { Command } from 'commander'
import { type TokenFileOptions, tokenFile, withTokenFileOptions } from '../credentials/admin-token-file.ts'
import { isClusterTokenId, revokeClusterToken } from '../credentials/cluster-tokens.ts'
import type { Context } from '../program/context.ts'
import { LocalError, UsageError } from '../program/failure.ts'

/** `rollcall token revoke`: revokes a token. Nodes reject it from the next request on, and close its streams. */
export const tokenRevoke = (command: Command) => {
  withTokenFileOptions(
    command
      .description('revoke a token')
      .argument('<id>', 'id of the token, as shown by `token list`; with --cluster also the token'),
  )
  return async (context: Context, id: string, options: TokenFileOptions): Promise<undefined> => {
    if (options.cluster === true) {
      const revoked = await context.progress('revoking', revokeClusterToken(context, options, id.trim()))
      return void context.result({
        json: { id: revoked, revoked: true },
        quiet: [revoked],
        human: [`revoked ${revoked}`],
      })
    }
    if (id.startsWith(CLUSTER_TOKEN_PREFIX) || isClusterTokenId(id))
      throw new UsageError('this is a token of the cluster: pass --cluster.')
    const file = await tokenFile(context, options)
    const { revokeToken } = await import('@rollcall/node/admin-tokens')
    if (!revokeToken(file, id)) {
      throw new LocalError({ ok: false, code: 'not_found', message: `no token ${id} in ${file}` })
    }
    context.result({ json: { id, revoked: true, file }, quiet: [id], human: [`revoked ${id}`] })
  }
}
