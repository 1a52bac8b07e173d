import { CLUSTER_TOKEN_PREFIX } from '@rollcall/protocol'
import { type Command, Option } from 'commander'
import { type TokenFileOptions, withTokenFileOptions } from '../credentials/admin-token-file.ts'
import { isClusterTokenId } from '../credentials/cluster-tokens.ts'
import { type RevokeOptions, revokeWithInstances } from '../credentials/token-instances.ts'
import { endLogins } from '../login/end-logins.ts'
import { withStrictOption } from '../output/restriction.ts'
import type { Context } from '../program/context.ts'
import { UsageError } from '../program/failure.ts'

/** `rollcall token revoke`: revokes a token. Nodes reject it from the next request on, and close its streams. */
export const tokenRevoke = (command: Command) => {
  withTokenFileOptions(
    command
      .description(
        'revoke a token with its children, and fail while instances that it registered can get requests; needs the token itself, its parent, an admin or the cluster key',
      )
      .argument(
        '<id>',
        'id of the token, as shown by `token list`, a token of the cluster itself, or ISSUER#SUB to end the logins of a person',
      ),
  )
    .option(
      '--remove-instances',
      'remove those instances, which can end their programs, or without the cluster key take them out of routing; works on a revoked token too',
    )
    .addOption(
      new Option('--keep-instances', 'let those instances go on getting requests').conflicts('removeInstances'),
    )
  withStrictOption(command)
  return async (
    context: Context,
    text: string,
    options: TokenFileOptions & RevokeOptions,
  ): Promise<number | undefined> => {
    const id = text.trim()
    const isOfCluster =
      !id.includes('#') && (options.cluster === true || id.startsWith(CLUSTER_TOKEN_PREFIX) || isClusterTokenId(id))
    if (isOfCluster) return revokeWithInstances(context, id, options)
    if (options.removeInstances)
      throw new UsageError(
        '--remove-instances needs the text or the whole id of a token of the cluster; `rollcall token list --cluster` shows the ids.',
      )
    if (id.includes('#')) return endLogins(context, id, options)
    const { revokeNodeToken } = await import('../credentials/revoke-node-token.ts')
    return revokeNodeToken(context, id, options)
  }
}
