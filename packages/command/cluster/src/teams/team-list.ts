import { clusterKeyIfAny, type DataOptions, type Invocation, withDataOptions } from '@rollcall/connection'
import { table } from '@rollcall/terminal'
import type { Command } from 'commander'
import { listTeams } from '../tokens/team-keys.ts'

/** `rollcall team list`: one line for each team. */
export const teamList = (command: Command) => {
  withDataOptions(command.description('list the teams'))
  return async ({ terminal, connection }: Invocation, options: DataOptions): Promise<undefined> => {
    await clusterKeyIfAny(connection, options)
    const teams = await terminal.progress('listing', listTeams(connection))
    const rows = teams.map((team) =>
      [team.name, team.services, team.entities, team.tokens, team.developer_id].map(String),
    )
    const nameless = teams.filter((team) => !team.holds_name)
    terminal.result({
      json: { teams },
      quiet: teams.map(({ name }) => name),
      human: rows.length === 0 ? [] : table(['TEAM', 'SERVICES', 'INSTANCES', 'TOKENS', 'ID'], rows),
      notes: [
        ...(rows.length === 0 ? ['no teams; `rollcall team create NAME` creates one'] : []),
        ...nameless.map(
          ({ name }) => `${name} does not hold its name; \`rollcall team create ${name}\` claims it again`,
        ),
      ],
    })
  }
}
