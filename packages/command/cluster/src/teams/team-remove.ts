import {
  clusterKey,
  type DataOptions,
  type Invocation,
  reportRestriction,
  type StrictOptions,
  withDataOptions,
  withStrictOption,
} from '@rollcall/connection'
import { type ConfirmOptions, confirm, counted, withYesOption } from '@rollcall/terminal'
import type { Command } from 'commander'
import { whatEnds } from '../decisions/what-ends.ts'
import { findTeam, withTeamName } from '../tokens/team-keys.ts'
import { removeTeam, tokensOfTeam } from './team-changes.ts'

/** `rollcall team remove`: revokes the tokens of a team, and removes all that it owns. Its key stays useless. */
export const teamRemove = (command: Command) => {
  withYesOption(
    withDataOptions(withTeamName(command.description('remove a team with its services, and revoke its tokens'))),
  )
  withStrictOption(command)
  return async (
    { terminal, connection }: Invocation,
    name: string,
    options: DataOptions & ConfirmOptions & StrictOptions,
  ): Promise<number> => {
    await clusterKey(connection, options)
    const team = await findTeam(connection, name)
    const id = team.developer_id
    const tokens = await tokensOfTeam(connection, options, id)
    const ends = `${await whatEnds(connection, id)}, and revokes ${counted(tokens.length, 'token')}`
    await confirm(terminal, options, `removing ${name} ends ${ends}`)
    return reportRestriction(terminal, options, {
      spread: await removeTeam(terminal, connection, options, team, tokens),
      json: { name, developer_id: id, revoked: tokens },
      quiet: [id],
      human: [`removed the team ${name}`],
    })
  }
}
