import { type Invocation, type StrictOptions, withStrictOption, withTokenOption } from '@rollcall/connection'
import { UsageError } from '@rollcall/terminal'
import type { Command } from 'commander'
import { changeRules } from './rules.ts'

interface Options extends StrictOptions {
  readonly remove?: true
  readonly open?: true
}

/** `rollcall service allow`: says which teams may use a service. Everything else is then refused. */
export const serviceAllow = (command: Command) => {
  withTokenOption(command.description('let only these teams use a service, or some of its tools'))
    .argument('<service>', 'TEAM/NAME, or TEAM/NAME:TOOL with * for any characters')
    .argument('[teams...]', 'names of teams, or callers for every token that may call')
    .option('--remove', 'take this rule back; the service stays closed to all others')
    .option('--open', 'remove all these rules, so that the instances decide again who may call')
  withStrictOption(command)
  return (
    { terminal, connection }: Invocation,
    target: string,
    teams: readonly string[],
    { remove, open, ...options }: Options,
  ): Promise<number> => {
    if (open && (remove || teams.length > 0)) throw new UsageError('--open takes no teams, and no --remove')
    if (open)
      return changeRules(
        terminal,
        connection,
        { action: 'open', target },
        `${target} is open to all whom its instances allow`,
        options,
      )
    if (teams.length === 0) throw new UsageError('name at least one team, or callers for every token that may call')
    const names = teams.flatMap((team) => team.split(',')).filter(Boolean)
    const done = remove ? `removed the rule for ${names.join(', ')}` : `allowed ${target} to ${names.join(', ')}`
    return changeRules(terminal, connection, { action: remove ? 'disallow' : 'allow', target, names }, done, options)
  }
}
