import { fitsInUrl, LIMITS, SCOPES, type Scope, type Selection } from '@rollcall/protocol'
import type { Command } from 'commander'
import { type TokenFileOptions, tokenFile, withTokenFileOptions } from '../credentials/admin-token-file.ts'
import { mintClusterToken, notesOn, unprintedAdvice } from '../credentials/new-token.ts'
import { findParent } from '../credentials/parent.ts'
import { lifetimeMs, limitedScopes, scopeOption, toolsOption } from '../credentials/token-options.ts'
import type { Context } from '../program/context.ts'
import { UsageError } from '../program/failure.ts'
import { collect, keepOlderName } from '../program/options.ts'

interface Options extends TokenFileOptions {
  readonly note: string
  readonly scope?: readonly Scope[]
  readonly team?: readonly string[]
  readonly tools?: Selection
  readonly expires?: number
}

/** `rollcall token mint`: creates a token and prints it once. Nodes store only its hash. */
export const tokenMint = (command: Command) => {
  withTokenFileOptions(command.description('create a token; it is shown only once'))
    .option('--note <text>', 'purpose of the token, shown by `token list`', '')
    .addOption(scopeOption(SCOPES, 'Without --cluster, only admin (the default) and read are allowed'))
    .option('--team <team>', 'with --cluster: name or id of the team for which the token acts; repeatable', collect)
    .addOption(toolsOption())
    .option(
      '--expires <time>',
      'with --cluster: lifetime, such as 12h or 30d (default: until revoked, and 90d for the child of a parent)',
      lifetimeMs,
    )
  keepOlderName(command, '--team', '--handle')
  return async (context: Context, options: Options): Promise<undefined> => {
    await (options.cluster === true ? mintForCluster(context, options) : mintForNode(context, options))
  }
}

const mintForCluster = async (context: Context, options: Options): Promise<void> => {
  const { expires, tools } = options
  const scope = tools === undefined ? options.scope : limitedScopes(options.scope)
  if (scope === undefined) throw new UsageError(`a token of the cluster needs --scope: ${SCOPES.join(', ')}.`)
  const parent = await findParent(context, options, scope.includes('mint'))
  const teams = options.team ?? parent?.rights.teams.map(({ developer_id }) => developer_id) ?? []
  if (parent === undefined && teams.length > 0 && scope.includes('admin'))
    throw new UsageError('an admin token cannot be limited to a team: omit --team, or use --scope register.')
  if (teams.length > LIMITS.teamsMax) throw new UsageError(`too many teams (limit ${LIMITS.teamsMax}).`)
  const rights = { scopes: scope, teams, lifetimeMs: expires, note: options.note, tools }
  const minted = await mintClusterToken(context, parent ?? options, rights)
  const { id, token, expires_at: expiresAt } = minted
  const isForZynd = fitsInUrl({ scopes: scope, teams })
  const zyndUrl = `${context.registries.urls[0]}/t/${token}`
  await context.secret({
    json: { ...minted, ...(isForZynd && { zynd_registry_url: zyndUrl }) },
    quiet: [token],
    human: [token],
    notes: [
      `token ${id} may ${scope.join(', ')} on every node${expiresAt ? ` until ${expiresAt}` : ''}; it is not shown again. Clients read it from ROLLCALL_TOKEN`,
      ...notesOn(minted),
      ...(isForZynd ? [`for Zynd's SDKs, which send no token: ZYND_REGISTRY_URL=${zyndUrl}`] : []),
    ],
  })
}

const mintForNode = async (context: Context, options: Options): Promise<void> => {
  const [scope = 'admin', ...more] = options.scope ?? []
  if ((scope !== 'admin' && scope !== 'read') || more.length > 0)
    throw new UsageError('a token of one node has the scope admin or read; pass --cluster for others.')
  if (options.team !== undefined || options.expires !== undefined)
    throw new UsageError('--team and --expires need --cluster.')
  if (options.tools !== undefined) throw new UsageError('--tools needs --cluster.')
  const file = await tokenFile(context, options)
  const { mintToken } = await import('@rollcall/node/admin-tokens')
  const { token, entry } = mintToken(file, options.note, scope)
  const { id, createdAt, note } = entry
  context.changed(`created the token ${id}`)
  context.ifUnfinished(unprintedAdvice(id))
  await context.secret({
    json: { id, token, scope, created_at: createdAt, note, file },
    quiet: [token],
    human: [token],
  })
  context.note(
    `saved the hash of token ${id} in ${file}; the token is not shown again. Nodes that use this file accept it immediately`,
  )
}
