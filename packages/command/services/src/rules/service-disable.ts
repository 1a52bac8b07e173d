/** Stops calls, and lets them pass again. */
import { type Invocation, type StrictOptions, withStrictOption, withTokenOption } from '@rollcall/connection'
import { withYesOption } from '@rollcall/terminal'
import type { Command } from 'commander'
import { changeRules, type DisableOptions, disableService, reportRules } from './rules.ts'

/** `rollcall service disable`: stops the calls of a tool, a service or a team at all nodes. */
export const serviceDisable = (command: Command) => {
  withTokenOption(command.description('refuse all calls of a tool, a service, or the services of a team'))
    .argument('<service>', 'TEAM/NAME, TEAM/NAME:TOOL with * for any characters, or TEAM/*')
    .option('--reason <text>', 'shown to callers and readers')
  withYesOption(withStrictOption(command))
  return async (
    { terminal, connection }: Invocation,
    target: string,
    options: DisableOptions & StrictOptions,
  ): Promise<number> => {
    const answer = await disableService(terminal, connection, target, options)
    return reportRules(terminal, { action: 'disable', target }, answer, `disabled ${target}`, options)
  }
}

/** `rollcall service enable`: takes a disable back. */
export const serviceEnable = (command: Command) => {
  withTokenOption(command.description('take back `service disable`')).argument('<service>', 'as it was disabled')
  withStrictOption(command)
  return ({ terminal, connection }: Invocation, target: string, options: StrictOptions): Promise<number> =>
    changeRules(terminal, connection, { action: 'enable', target }, `enabled ${target}`, options)
}
