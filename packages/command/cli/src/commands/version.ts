import type { Command } from 'commander'
import type { Context } from '../program/context.ts'
import { VERSION } from '../version.ts'

/** `rollcall version`: prints the version of this program, like `--version`. */
export const version = (command: Command) => {
  command.description('print the version')
  return async (context: Context): Promise<undefined> => {
    context.result({ json: { version: VERSION }, quiet: [VERSION], human: [VERSION] })
  }
}
