import type { Invocation } from '@rollcall/connection'
import { Argument, type Command } from 'commander'
import { bashCompletion } from '../completion/bash.ts'
import { commandLevels } from '../completion/command-levels.ts'
import { fishCompletion } from '../completion/fish.ts'
import { zshCompletion } from '../completion/zsh.ts'
import { describeCommand } from '../program/describe.ts'

const SHELLS = { bash: bashCompletion, zsh: zshCompletion, fish: fishCompletion }
type Shell = keyof typeof SHELLS

/** `rollcall completion`: prints a completion script generated from the commands of this program. */
export const completion = (command: Command) => {
  command
    .description('print the completion script for a shell')
    .addArgument(new Argument('<shell>', 'name of the shell').choices(Object.keys(SHELLS)))
  return async ({ terminal }: Invocation, shell: Shell): Promise<undefined> => {
    const program = command.parent ?? command
    const script = SHELLS[shell](commandLevels(describeCommand(program)))
    const lines = script.trimEnd().split('\n')
    terminal.result({ json: { shell, script }, quiet: lines, human: lines })
  }
}
