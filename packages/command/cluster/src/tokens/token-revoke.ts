import { type Connection, type Invocation, withStrictOption } from '@rollcall/connection'
import { CLUSTER_TOKEN_PREFIX, foldText, quoteText } from '@rollcall/protocol'
import { UsageError } from '@rollcall/terminal'
import { type Command, Option } from 'commander'
import { atOwnNode, type TokenFileOptions, withTokenFileOptions } from './admin-token-file.ts'
import { isClusterTokenId, listClusterTokens } from './cluster-tokens.ts'
import { endLogins } from './end-logins.ts'
import { type RevokeOptions, revokeWithInstances } from './token-instances.ts'

const NAMED_MAX = 20

/** People remember the note of a token. Notes need not be unique, so this revokes nothing. @throws UsageError if it is one. */
const refuseNote = async (connection: Connection, text: string, options: TokenFileOptions): Promise<void> => {
  if (options.file !== undefined || /^[0-9a-f]{8,}$/.test(text) || text === '') return
  const [listed] = await Promise.allSettled([listClusterTokens(connection, options)])
  const tokens = listed.status === 'fulfilled' ? listed.value : []
  const meant = tokens.filter(({ note }) => foldText(note).includes(foldText(text)))
  if (meant.length === 0) return
  const names = meant.slice(0, NAMED_MAX).map(({ id, note, scopes }) => `${id} (${quoteText(note)}, ${scopes.join()})`)
  const more = meant.length > NAMED_MAX ? `, and ${meant.length - NAMED_MAX} more` : ''
  throw new UsageError(
    `${quoteText(text)} is a note, and nothing was revoked. Pass the id of each token that you mean: ${names.join(', ')}${more}.`,
  )
}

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
    {
      cluster: 'revoke only a token of the cluster',
      file: 'admin token file, for a token of a single node (default: that of the node)',
    },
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
    { terminal, connection: given }: Invocation,
    text: string,
    options: TokenFileOptions & RevokeOptions,
  ): Promise<number | undefined> => {
    const connection = await atOwnNode(given, options)
    const id = text.trim()
    const isId = id.includes('#') || id.startsWith(CLUSTER_TOKEN_PREFIX)
    if (!isId) await refuseNote(connection, id, options)
    const isOfCluster =
      !id.includes('#') && (options.cluster === true || id.startsWith(CLUSTER_TOKEN_PREFIX) || isClusterTokenId(id))
    if (isOfCluster) return revokeWithInstances(terminal, connection, id, options)
    if (options.removeInstances)
      throw new UsageError(
        '--remove-instances needs the text or the whole id of a token of the cluster; `rollcall token list` shows the ids.',
      )
    if (id.includes('#')) return endLogins(terminal, connection, id, options)
    const { revokeNodeToken } = await import('./revoke-node-token.ts')
    return revokeNodeToken(terminal, connection, id, options)
  }
}
