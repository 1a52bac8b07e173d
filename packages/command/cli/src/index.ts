/** The `rollcall` command line. `main` runs it, `describeProgram` lists its commands. */

import { loadAllCommands } from './load-commands.ts'
import { type CommandFacts, describeCommand } from './program/describe.ts'
import { makeProgram } from './program/program.ts'

export { main } from './main.ts'
export type { CommandFacts, OptionFacts } from './program/describe.ts'

const COMMANDS = await loadAllCommands()

/** Describes every command, argument and option. */
export const describeProgram = (): CommandFacts => {
  const program = makeProgram(
    COMMANDS,
    () => {
      throw new Error('describeProgram must not run a command')
    },
    () => undefined,
  )
  return describeCommand(program)
}
