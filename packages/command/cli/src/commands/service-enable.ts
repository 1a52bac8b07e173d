import type { Command } from 'commander'
import { withTokenOption } from '../credentials/admin-token.ts'
import { type StrictOptions, withStrictOption } from '../output/restriction.ts'
import type { Invocation } from '../program/connection.ts'
import { changeRules } from '../remote/rules.ts'

/** `rollcall service enable`: takes a disable back. */
export const serviceEnable = (command: Command) => {
  withTokenOption(command.description('take back `service disable`')).argument('<service>', 'as it was disabled')
  withStrictOption(command)
  return ({ terminal, connection }: Invocation, target: string, options: StrictOptions): Promise<number> =>
    changeRules(terminal, connection, { action: 'enable', target }, `enabled ${target}`, options)
}
