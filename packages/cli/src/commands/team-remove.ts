import { isJsonObject } from '@rollcall/protocol'
import type { Command } from 'commander'
import { clusterKey } from '../credentials/cluster-key.ts'
import { listClusterTokens, revokeClusterToken } from '../credentials/cluster-tokens.ts'
import { decideAll } from '../credentials/decide.ts'
import { findTeam, withTeamName } from '../credentials/teams.ts'
import { type DataOptions, withDataOptions } from '../local/data-folder.ts'
import { type ConfirmOptions, confirm, withYesOption } from '../output/confirm.ts'
import { counted } from '../output/counted.ts'
import type { Context } from '../program/context.ts'
import { whatEnds } from '../remote/what-ends.ts'

/** `rollcall team remove`: revokes the tokens of a team, and removes all that it owns. Its key stays useless. */
export const teamRemove = (command: Command) => {
  withYesOption(
    withDataOptions(withTeamName(command.description('remove a team with its services, and revoke its tokens'))),
  )
  return async (context: Context, name: string, options: DataOptions & ConfirmOptions): Promise<undefined> => {
    await clusterKey(context, options)
    const { developer_id: id } = await findTeam(context, name)
    const tokens = (await listClusterTokens(context, options))
      .filter(
        ({ teams }) => Array.isArray(teams) && teams.some((team) => isJsonObject(team) && team.developer_id === id),
      )
      .map((token) => String(token.id))
    const ends = `${await whatEnds(context, id)}, and revokes ${counted(tokens.length, 'token')}`
    await confirm(context, options, `removing ${name} ends ${ends}`)
    // First the tokens, with which running programs would register again.
    for (const token of tokens) await revokeClusterToken(context, options, token)
    await context.progress('removing', decideAll(context, options, { kind: 'remove', subjects: [id] }))
    context.result({
      json: { name, developer_id: id, revoked: tokens },
      quiet: [id],
      human: [`removed the team ${name}`],
    })
  }
}
