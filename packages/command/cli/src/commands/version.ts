import type { Command } from 'commander'
import type { Invocation } from '../program/connection.ts'
import { VERSION } from '../version.ts'

/** `rollcall version`: prints the version of this program, like `--version`. */
export const version = (command: Command) => {
  command.description('print the version')
  return async ({ terminal }: Invocation): Promise<undefined> => {
    terminal.result({ json: { version: VERSION }, quiet: [VERSION], human: [VERSION] })
  }
}
