import type { Command } from 'commander'
import { clusterKey } from '../credentials/cluster-key.ts'
import { removeTeam, tokensOfTeam } from '../credentials/team-changes.ts'
import { findTeam, withTeamName } from '../credentials/teams.ts'
import { type DataOptions, withDataOptions } from '../local/data-folder.ts'
import { type ConfirmOptions, confirm, withYesOption } from '../output/confirm.ts'
import { counted } from '../output/counted.ts'
import { reportRestriction, type StrictOptions, withStrictOption } from '../output/restriction.ts'
import type { Context } from '../program/context.ts'
import { whatEnds } from '../remote/what-ends.ts'

/** `rollcall team remove`: revokes the tokens of a team, and removes all that it owns. Its key stays useless. */
export const teamRemove = (command: Command) => {
  withYesOption(
    withDataOptions(withTeamName(command.description('remove a team with its services, and revoke its tokens'))),
  )
  withStrictOption(command)
  return async (
    context: Context,
    name: string,
    options: DataOptions & ConfirmOptions & StrictOptions,
  ): Promise<number> => {
    await clusterKey(context, options)
    const team = await findTeam(context, name)
    const id = team.developer_id
    const tokens = await tokensOfTeam(context, options, id)
    const ends = `${await whatEnds(context, id)}, and revokes ${counted(tokens.length, 'token')}`
    await confirm(context, options, `removing ${name} ends ${ends}`)
    return reportRestriction(context, options, {
      spread: await removeTeam(context, options, team, tokens),
      json: { name, developer_id: id, revoked: tokens },
      quiet: [id],
      human: [`removed the team ${name}`],
    })
  }
}
