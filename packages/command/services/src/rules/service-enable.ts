import type { Invocation } from '@rollcall/connection'
import { type StrictOptions, withStrictOption, withTokenOption } from '@rollcall/connection'
import type { Command } from 'commander'
import { changeRules } from './rules.ts'

/** `rollcall service enable`: takes a disable back. */
export const serviceEnable = (command: Command) => {
  withTokenOption(command.description('take back `service disable`')).argument('<service>', 'as it was disabled')
  withStrictOption(command)
  return ({ terminal, connection }: Invocation, target: string, options: StrictOptions): Promise<number> =>
    changeRules(terminal, connection, { action: 'enable', target }, `enabled ${target}`, options)
}
