/** `rollcall connect`: its arguments and options. */
import { type Invocation, toolsOption } from '@rollcall/connection'
import { EDITOR_NAMES, type EditorName } from '@rollcall/known-editors'
import { SERVICE_ARGUMENT } from '@rollcall/services'
import { UsageError } from '@rollcall/terminal'
import { Argument, type Command } from 'commander'
import { type ConnectOptions, connectEditor } from './connect.ts'
import { parseEditor } from './editor-argument.ts'

export const connect = (command: Command) => {
  command
    .description('connect an editor to the tools: print its configuration, or add it with --write')
    .addArgument(new Argument('<editor>', 'the editor or agent').choices(EDITOR_NAMES).argParser(parseEditor))
    .argument('[service...]', `${SERVICE_ARGUMENT}, to give it its own entry (default: one entry for all services)`)
    .addOption(toolsOption('give the editor these tools instead of the general ones'))
    .option(
      '--write',
      'add an entry for `rollcall mcp` to your own file of the editor, which then uses your login or token',
    )
    .option('--file <path>', 'with --write: change this file of the editor, such as that of a profile')
  return async (
    { terminal, connection }: Invocation,
    editor: EditorName,
    names: readonly string[],
    options: ConnectOptions,
  ): Promise<undefined> => {
    const { write, file, tools } = options
    if (names.length > 0 && tools)
      throw new UsageError('name services or use --tools, not both; --tools also takes whole services.')
    if (file !== undefined && !write) throw new UsageError('--file needs --write.')
    await connectEditor(terminal, connection, editor, names, options)
  }
}
