/** Builds the command line from a table of commands. */

import type { ConnectionOptions, Invocation, Verb } from '@rollcall/connection'
import { otherVariables } from '@rollcall/node/variable-names'
import { collect, type OutputOptions, type Terminal, VERSION } from '@rollcall/terminal'
import { type Argument, Command, type Option, type OutputConfiguration } from 'commander'
import { EXAMPLES } from './examples.ts'
import { mainHelp, rejectUnknownVerb } from './help.ts'

export interface Group<V = Verb> {
  readonly about: string
  readonly verbs: Readonly<Record<string, V>>
}

/** Commands by their heading in the help, in its order. */
export type Commands<V = Verb> = Readonly<Record<string, Readonly<Record<string, V | Group<V>>>>>

type GlobalOptions = OutputOptions & ConnectionOptions

export const withGlobalOptions = (program: Command): Command =>
  program
    .option('--registry <url>', 'URL of a node; repeatable, later ones are fallbacks', collect)
    .option('--context <name>', 'saved context whose nodes to use')
    .option('--key <file>', 'key file (default: $ROLLCALL_KEY or ~/.rollcall/key.json)')
    .option(
      '--token <token>',
      'token for the nodes (default: $ROLLCALL_TOKEN, the file $ROLLCALL_TOKEN_FILE, or your login)',
    )
    .option('--token-file <file>', 'file with that token')
    .option('--json', 'print JSON')
    .option('-q, --quiet', 'print only essential values, for scripts')

export const makeProgram = (
  table: Commands,
  invoke: (options: GlobalOptions) => Invocation,
  exitWith: (code: number) => void,
  output: OutputConfiguration = {},
  { hasVersionValue = false }: { readonly hasVersionValue?: boolean } = {},
): Command => {
  const program = withGlobalOptions(
    new Command('rollcall').version(VERSION, hasVersionValue ? '-V' : '-V, --version', 'print the version'),
  )
    .configureOutput(output)
    .description(
      'A distributed registry for AI agents, MCP servers and services, in which what is listed is alive. MCP is the protocol with which editors and models call tools.',
    )
    .helpOption('-h, --help', 'print help')
    .configureHelp({ showGlobalOptions: true })
    .exitOverride()

  const add = (parent: Command, name: string, verb: Verb): void => {
    const command = inherit(parent.command(name), parent)
    const action = verb(command)
    for (const input of [...command.options, ...command.registeredArguments]) acceptAnyCase(input)
    command.addHelpText('after', () => examplesText(pathOf(command)))
    command.action(async (...args: unknown[]) => {
      const invocation = invoke(program.opts<GlobalOptions>())
      if (!REPORT_VARIABLES.has(pathOf(command).join(' '))) await warnOfMistypedVariables(invocation.terminal)
      exitWith((await action(invocation, ...(args as never[]))) ?? 0)
    })
  }
  const addGroup = (name: string, { about, verbs }: Group): void => {
    const group = inherit(program.command(name).description(about), program)
    for (const [path, verb] of Object.entries(verbs)) {
      const [last = '', ...before] = path.split(' ').reverse()
      const parent = before
        .reverse()
        .reduce((at, word) => inherit(at.command(word), at).description(`inspect the ${name} ${word}`), group)
      add(parent, last, verb)
    }
  }
  for (const [heading, commands] of Object.entries(table)) {
    program.commandsGroup(heading)
    for (const [name, one] of Object.entries(commands)) {
      if (typeof one === 'function') add(program, name, one)
      else addGroup(name, one)
    }
  }
  program.helpInformation = () => mainHelp(program)
  // Commander would answer `serach --help` with the main help, as if nothing were wrong.
  program.addHelpText('beforeAll', ({ command }) => {
    rejectUnknownVerb(command, command.args[0])
    return ''
  })
  return program
}

/** Commands that report unknown variables with the other warnings of their configuration. */
const REPORT_VARIABLES: ReadonlySet<string> = new Set(['node start', 'node check', 'node config show'])

/** A variable that resembles none of ours may belong to the user's own program. */
const warnOfMistypedVariables = async (terminal: Terminal): Promise<void> => {
  if (otherVariables(terminal.environment).length === 0) return
  const { unknownVariables } = await import('@rollcall/node/variables')
  for (const { meant, warning } of unknownVariables(terminal.environment))
    if (meant !== undefined) terminal.warn(warning)
}

/** Lets `--type Agent` mean `agent`. */
const acceptAnyCase = (input: Option | Argument): void => {
  const { argChoices, parseArg } = input
  if (argChoices === undefined || parseArg === undefined) return
  input.argParser((text, before: unknown) => parseArg.call(input, text.trim().toLowerCase(), before))
}

const examplesText = (path: readonly string[]): string => {
  const examples = EXAMPLES[path.join(' ')] ?? []
  return examples.length === 0 ? '' : ['', 'Examples:', ...examples.map((line) => `  ${line}`)].join('\n')
}

/** Returns the names after `rollcall`. */
const pathOf = (command: Command): readonly string[] =>
  command.parent === null ? [] : [...pathOf(command.parent), command.name()]

/** Makes errors of a subcommand throw like those of the program and point to its own help. */
const inherit = (command: Command, parent: Command): Command =>
  command.copyInheritedSettings(parent).showHelpAfterError('(run with --help for usage)')
