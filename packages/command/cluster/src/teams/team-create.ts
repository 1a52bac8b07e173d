import { type Invocation, withDataOptions } from '@rollcall/connection'
import type { Terminal } from '@rollcall/terminal'
import type { Command } from 'commander'
import { type TeamKeyOptions, withTeamName } from '../tokens/team-keys.ts'
import { createTeam, type Team } from './team-changes.ts'

/** `rollcall team create`: makes a managed team. A repetition completes what is missing. */
export const teamCreate = (command: Command) => {
  withDataOptions(withTeamName(command.description('create a team; needs the cluster key'))).option(
    '--from-key <file>',
    'key file that already owns services; it becomes this team, and they keep their ids',
  )
  return async ({ terminal, connection }: Invocation, name: string, options: TeamKeyOptions): Promise<undefined> => {
    print(terminal, await createTeam(terminal, connection, name, options), options)
  }
}

const print = (terminal: Terminal, { id, name, isNew }: Team, { data, fromKey }: TeamKeyOptions): void => {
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
