import type { Invocation } from '@rollcall/connection'
import { clusterKey, withDataOptions } from '@rollcall/connection'
import type { DeveloperId } from '@rollcall/protocol'
import type { Terminal } from '@rollcall/terminal'
import type { Command } from 'commander'
import { listTeams, type TeamKeyOptions, withTeamName } from '../tokens/team-keys.ts'
import { prepareTeam } from './team-changes.ts'

/** `rollcall team create`: makes a managed team. A repetition completes what is missing. */
export const teamCreate = (command: Command) => {
  withDataOptions(withTeamName(command.description('create a team; needs the cluster key'))).option(
    '--from-key <file>',
    'key file that already owns services; it becomes this team, and they keep their ids',
  )
  return async ({ terminal, connection }: Invocation, name: string, options: TeamKeyOptions): Promise<undefined> => {
    await clusterKey(connection, options)
    const team = await prepareTeam(
      terminal,
      connection,
      name,
      options,
      await terminal.progress('creating', listTeams(connection)),
    )
    terminal.ifUnfinished('Repeat the command, which completes the team.')
    await team.create()
    print(terminal, team, options)
  }
}

const print = (
  terminal: Terminal,
  { id, name, isNew }: { readonly id: DeveloperId; readonly name: string; readonly isNew: boolean },
  { data, fromKey }: TeamKeyOptions,
): void => {
  terminal.result({
    json: { name, developer_id: id, created: isNew },
    quiet: [id],
    human: [isNew ? `created the team ${name}` : `the team ${name} exists`],
    notes: [
      `give each person a token: rollcall team token ${name} --note WHO${data ? ` --data ${data}` : ''}${fromKey ? ` --from-key ${fromKey}` : ''}`,
    ],
  })
  if (fromKey !== undefined && isNew)
    terminal.warn(
      `from now on, every write of ${name} needs one of its tokens, which Zynd's clients cannot send. Keep ${fromKey}: \`team token\` needs it`,
    )
}
