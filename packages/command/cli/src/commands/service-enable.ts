import type { Command } from 'commander'
import { withTokenOption } from '../credentials/admin-token.ts'
import { type StrictOptions, withStrictOption } from '../output/restriction.ts'
import type { Context } from '../program/context.ts'
import { changeRules } from '../remote/rules.ts'

/** `rollcall service enable`: takes a disable back. */
export const serviceEnable = (command: Command) => {
  withTokenOption(command.description('take back `service disable`')).argument('<service>', 'as it was disabled')
  withStrictOption(command)
  return (context: Context, target: string, options: StrictOptions): Promise<number> =>
    changeRules(context, { action: 'enable', target }, `enabled ${target}`, options)
}
