import type { Command } from 'commander'
import { withTokenOption } from '../credentials/admin-token.ts'
import type { Context } from '../program/context.ts'
import { changeRules } from '../remote/rules.ts'

/** `rollcall service disable`: stops the calls of a tool, a service or a team at all nodes. */
export const serviceDisable = (command: Command) => {
  withTokenOption(command.description('refuse all calls of a tool, a service, or the services of a team'))
    .argument('<service>', 'TEAM/NAME, TEAM/NAME:TOOL with * for any characters, or TEAM/*')
    .option('--reason <text>', 'shown to callers and readers')
  return (context: Context, target: string, { reason = '' }: { readonly reason?: string }): Promise<undefined> =>
    changeRules(context, { action: 'disable', target, reason }, `disabled ${target}`)
}
