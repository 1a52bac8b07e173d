import type { Invocation } from '@rollcall/connection'
import { type StrictOptions, withStrictOption, withTokenOption } from '@rollcall/connection'
import { type ConfirmOptions, withYesOption } from '@rollcall/terminal'
import type { Command } from 'commander'
import { changeRules } from './rules.ts'

interface Options extends StrictOptions, ConfirmOptions {
  readonly reason?: string
}

/** `rollcall service disable`: stops the calls of a tool, a service or a team at all nodes. */
export const serviceDisable = (command: Command) => {
  withTokenOption(command.description('refuse all calls of a tool, a service, or the services of a team'))
    .argument('<service>', 'TEAM/NAME, TEAM/NAME:TOOL with * for any characters, or TEAM/*')
    .option('--reason <text>', 'shown to callers and readers')
  withYesOption(withStrictOption(command))
  return (
    { terminal, connection }: Invocation,
    target: string,
    { reason = '', ...options }: Options,
  ): Promise<number> =>
    changeRules(terminal, connection, { action: 'disable', target, reason }, `disabled ${target}`, options)
}
