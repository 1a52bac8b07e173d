import type { Command } from 'commander'
import { withTokenOption } from '../credentials/admin-token.ts'
import type { Context } from '../program/context.ts'
import { changeRules } from '../remote/rules.ts'

/** `rollcall service enable`: takes a disable back. */
export const serviceEnable = (command: Command) => {
  withTokenOption(command.description('take back `service disable`')).argument('<service>', 'as it was disabled')
  return (context: Context, target: string): Promise<number> =>
    changeRules(context, { action: 'enable', target }, `enabled ${target}`)
}
