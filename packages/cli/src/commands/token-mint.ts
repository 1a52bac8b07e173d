import { cutText, LIMITS, parseDuration, SCOPE_MEANINGS, SCOPES, type Scope } from '@rollcall/protocol'
import { type Command, InvalidArgumentError, Option } from 'commander'
import { type TokenFileOptions, tokenFile, withTokenFileOptions } from '../credentials/admin-token-file.ts'
import { mintClusterToken } from '../credentials/cluster-tokens.ts'
import type { Context } from '../program/context.ts'
import { UsageError } from '../program/failure.ts'
import { collect, words } from '../program/options.ts'

interface Options extends TokenFileOptions {
  readonly note: string
  readonly scope?: readonly Scope[]
  readonly handle?: readonly string[]
  readonly expires?: number
}

const MEANINGS = SCOPES.map((scope) => `${scope}: ${SCOPE_MEANINGS[scope]}`).join('; ')

/** `rollcall token mint`: creates a token and prints it once. Nodes store only its hash. */
export const tokenMint = (command: Command) => {
  withTokenFileOptions(command.description('create a token; it is shown only once'))
    .option('--note <text>', 'purpose of the token, shown by `token list`', '')
    .addOption(
      new Option(
        '--scope <scope>',
        `what the token may do; repeatable. ${MEANINGS}. One node has only admin, the default, and read`,
      )
        .choices(SCOPES)
        .argParser(scopes),
    )
    .option('--handle <team>', 'with --cluster: handle or id of the team for which the token acts; repeatable', collect)
    .option('--expires <time>', 'with --cluster: lifetime, such as 12h or 30d (default: until revoked)', lifetimeMs)
  return async (context: Context, options: Options): Promise<undefined> => {
    await (options.cluster === true ? mintForCluster(context, options) : mintForNode(context, options))
  }
}

const scopes = (text: string, before: readonly Scope[] = []): readonly Scope[] => {
  const named = words(text)
  if (named.length > 0 && named.every((word) => Object.hasOwn(SCOPE_MEANINGS, word)))
    return SCOPES.filter((scope) => before.includes(scope) || named.includes(scope))
  throw new InvalidArgumentError(`Allowed choices are ${SCOPES.join(', ')}.`)
}

const YEAR_MS = 365 * 86_400_000

/** A number without a unit could mean seconds or days. */
const lifetimeMs = (text: string): number => {
  const ms = /^[\d.\s]*$/.test(text) ? undefined : parseDuration(text)
  if (ms?.ok === true && ms.value >= 1_000 && ms.value <= 100 * YEAR_MS) return Math.round(ms.value)
  throw new InvalidArgumentError('Expected a time with a unit, such as 90m, 12h or 30d, of at most 100 years.')
}

const mintForCluster = async (context: Context, options: Options): Promise<void> => {
  const { scope, handle = [], expires } = options
  if (scope === undefined) throw new UsageError(`a token of the cluster needs --scope: ${SCOPES.join(', ')}.`)
  if (handle.length > 0 && scope.includes('admin'))
    throw new UsageError('an admin token cannot be limited to a team: omit --handle, or use --scope register.')
  if (handle.length > LIMITS.teamsMax) throw new UsageError(`too many teams (limit ${LIMITS.teamsMax}).`)
  const note = cutText(options.note, LIMITS.tokenNoteCharsMax)
  const nowMs = context.nowMs()
  const expiresAtMs = expires === undefined ? undefined : nowMs + expires
  const rights = { scopes: scope, teams: handle, expiresAtMs, note }
  const { id, token, teams } = await context.progress('minting', mintClusterToken(context, options, rights))
  const [createdAt, expiresAt] = [nowMs, expiresAtMs].map((ms) => ms && new Date(ms).toISOString())
  context.result({
    json: { id, token, scopes: scope, teams, created_at: createdAt, expires_at: expiresAt, note },
    quiet: [token],
    human: [token],
    notes: [
      `token ${id} may ${scope.join(', ')} on every node${expiresAt ? ` until ${expiresAt}` : ''}; it is not shown again. Clients read it from ROLLCALL_TOKEN`,
    ],
  })
}

const mintForNode = async (context: Context, options: Options): Promise<void> => {
  const [scope = 'admin', ...more] = options.scope ?? []
  if ((scope !== 'admin' && scope !== 'read') || more.length > 0)
    throw new UsageError('a token of one node has the scope admin or read; pass --cluster for others.')
  if (options.handle !== undefined || options.expires !== undefined)
    throw new UsageError('--handle and --expires need --cluster.')
  const file = await tokenFile(context, options)
  const { mintToken } = await import('@rollcall/node/admin-tokens')
  const { token, entry } = mintToken(file, options.note, scope)
  const { id, createdAt, note } = entry
  context.result({ json: { id, token, scope, created_at: createdAt, note, file }, quiet: [token], human: [token] })
  context.note(
    `saved the hash of token ${id} in ${file}; the token is not shown again. Nodes that use this file accept it immediately`,
  )
}
