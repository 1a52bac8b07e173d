import { type Invocation, type StrictOptions, withStrictOption, withTokenOption } from '@rollcall/connection'
import { UsageError } from '@rollcall/terminal'
import type { Command } from 'commander'
import { changeRules } from './rules.ts'

interface Options extends StrictOptions {
  readonly remove?: true
  readonly open?: true
}

/** `rollcall service watchers`: limits a service to some watchers, so that a copy elsewhere gets no calls. */
export const serviceWatchers = (command: Command) => {
  withTokenOption(command.description('send the calls of a service only to the instances of these watchers'))
    .argument('<service>', 'TEAM/NAME')
    .argument('[watchers...]', 'names or ids of watchers; the rule keeps the key that has the name now')
    .option('--remove', 'take these watchers out; the service stays closed to all others')
    .option('--open', 'remove all these rules, so that instances of any watcher get calls')
  withStrictOption(command)
  return (
    { terminal, connection }: Invocation,
    target: string,
    names: readonly string[],
    { remove, open, ...options }: Options,
  ): Promise<number> => {
    if (open && (remove || names.length > 0)) throw new UsageError('--open takes no watchers, and no --remove')
    if (open)
      return changeRules(
        terminal,
        connection,
        { action: 'any_watcher', target },
        `${target} takes calls at any watcher`,
        options,
      )
    if (names.length === 0) throw new UsageError('name at least one watcher; `rollcall info` shows those of a service')
    const done = `${remove ? 'removed' : 'added'} ${names.join(', ')}`
    return changeRules(
      terminal,
      connection,
      { action: remove ? 'remove_watchers' : 'add_watchers', target, names },
      done,
      options,
    )
  }
}
