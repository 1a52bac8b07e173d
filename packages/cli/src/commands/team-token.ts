import { formatTeamToken, type Scope } from '@rollcall/protocol'
import type { Command } from 'commander'
import { mintClusterToken } from '../credentials/cluster-tokens.ts'
import { findTeam, type TeamKeyOptions, teamKey, withTeamName } from '../credentials/teams.ts'
import { lifetimeMs, scopeOption } from '../credentials/token-options.ts'
import { withDataOptions } from '../local/data-folder.ts'
import type { Context } from '../program/context.ts'
import { UsageError } from '../program/failure.ts'

interface Options extends TeamKeyOptions {
  readonly note: string
  readonly scope?: readonly Scope[]
  readonly expires?: number
  /** False with --no-key. */
  readonly key?: boolean
}

const SCOPES: readonly Scope[] = ['search', 'register', 'call']

/** `rollcall team token`: prints the one text that a person or a watcher of a team needs. */
export const teamToken = (command: Command) => {
  withDataOptions(withTeamName(command.description('create a token of a team; it is shown only once')))
    .option('--note <text>', 'who or what has the token; the audit log shows it', '')
    .option('--expires <time>', 'lifetime, such as 12h or 90d (default: until revoked)', lifetimeMs)
    .addOption(scopeOption(SCOPES, 'Default: all three'))
    .option('--no-key', 'leave out the key of the team, for a deployment that has the secret of one service')
    .option('--from-key <file>', 'key of a team that was created with --from-key')
  return async (context: Context, name: string, options: Options): Promise<undefined> => {
    const { scope: scopes = SCOPES, note, expires } = options
    const { id: keyId, seed } = await teamKey(context, name, options)
    const { developer_id: teamId } = await findTeam(context, name)
    const hasKey = options.key !== false && scopes.includes('register')
    if (keyId !== teamId && options.fromKey !== undefined)
      throw new UsageError(`${options.fromKey} is not the key of the team ${name}.`)
    if (keyId !== teamId && hasKey)
      throw new UsageError(
        `the team ${name} was created from a key file: pass it as --from-key, or pass --no-key. If the cluster key was replaced without the key of this team, \`rollcall cluster rekey --team-tokens FILE\` adds it.`,
      )
    const minted = await mintClusterToken(context, options, { scopes, teams: [teamId], lifetimeMs: expires, note })
    const token = hasKey ? formatTeamToken({ token: minted.token, team: name, seed }) : minted.token
    const until = minted.expires_at === undefined ? '' : ` until ${minted.expires_at}`
    await context.secret({
      json: { ...minted, token, team: name, has_key: hasKey },
      quiet: [token],
      human: [token],
      notes: [
        `token ${minted.id} may ${scopes.join(', ')} for ${name}${until}; it is not shown again. Clients read it from ROLLCALL_TOKEN`,
        ...(note === '' ? ['it has no --note, so the audit log will show only its id'] : []),
      ],
    })
  }
}
