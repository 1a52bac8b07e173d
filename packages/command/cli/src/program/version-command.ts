import type { Invocation } from '@rollcall/connection'
import { VERSION } from '@rollcall/terminal'
import type { Command } from 'commander'

/** `rollcall version`: prints the version of this program, like `--version`. */
export const version = (command: Command) => {
  command.description('print the version')
  return async ({ terminal }: Invocation): Promise<undefined> => {
    terminal.result({ json: { version: VERSION }, quiet: [VERSION], human: [VERSION] })
  }
}
