import { RollcallError } from '@rollcall/client'
import { nodeStart } from '../commands/node-start.ts'
import { namedDataFolder } from '../local/data-folder.ts'
import { terminalJson, terminalLine, terminalText, withoutPasswords } from '../output/terminal.ts'
import { Context, type Streams } from './context.ts'
import { candidateLines, reportOf, reportText } from './failure.ts'
import { type Commands, makeProgram } from './program.ts'

const LINGER_MS = 300

/** A node and an editor's bridge need none of the other commands, which take time to load and stay in memory. */
const commandsFor = async ([first, second]: readonly string[]): Promise<Commands> => {
  if (first === 'node' && second === 'start') return { '': { node: { about: '', verbs: { start: nodeStart } } } }
  if (first === 'mcp') return { '': { mcp: (await import('../commands/mcp.ts')).mcp } }
  return (await import('./commands.ts')).COMMANDS
}

/** Runs the command line of this process. Resolves with the exit code of `runCommand`. */
export const main = async (args: readonly string[]): Promise<number> => {
  const { stdout, stderr, env: environment } = process
  const names = Object.values(await commandsFor(args)).flatMap(Object.keys)
  const name = args.find((arg) => names.includes(arg))
  stdout.on('error', (error: NodeJS.ErrnoException) => {
    // Others depend on these, and their output is only a log. No supervisor would restart one that exits with 0.
    if (name === 'run' || (name === 'node' && args.includes('start'))) return
    // The end of its input follows. It must still end its session, and may be saving the only refresh token that works.
    if (name === 'mcp') return
    // The reader may close the pipe early, as in `rollcall search | head`.
    if (error.code === 'EPIPE') process.exit(0)
    throw error
  })
  // A closed terminal must not end `run` before its goodbye.
  stderr.on('error', () => undefined)
  const exit = await runCommand(args, { stdout, stderr, environment })
  // An aborted connect to a registry that drops packets would keep the wrapper alive for seconds.
  if (name === 'run') setTimeout(() => process.exit(exit), LINGER_MS).unref()
  return exit
}

/**
 * Runs one command. Resolves with the exit code: 0 ok, 1 failed, 2 usage, 3 not found, 4 rejected, 5 unreachable. `run`
 * with a wrapped command resolves with the exit code of that command.
 */
export const runCommand = async (args: readonly string[], streams: Streams): Promise<number> => {
  const { stdout, stderr } = streams
  let exit = 0
  let context: Context | undefined
  const nodeData = await namedDataFolder(streams.environment)
  const program = makeProgram(
    await commandsFor(args),
    (options) => {
      context = new Context(options, { ...streams, nodeData })
      return context
    },
    (code) => {
      exit = code
    },
    { writeOut: (text) => stdout.write(text), writeErr: (text) => stderr.write(terminalText(withoutPasswords(text))) },
    { hasVersionValue: hasVersionValue(args) },
  )
  try {
    await program.parseAsync(withoutCarriageReturns(args), { from: 'user' })
    return exit
  } catch (error) {
    const report = reportOf(error, error instanceof RollcallError ? context?.loginRemedy : undefined)
    if (!('isPrinted' in report)) {
      const asJson = program.opts<{ json?: boolean }>().json === true
      const lines = asJson ? [jsonReport(report)] : [reportText(report), ...candidateLines(report)].map(terminalLine)
      stderr.write(`${withoutPasswords(lines.join('\n'))}\n`)
    }
    return report.exit
  }
}

/**
 * Removes carriage returns at the end of arguments, except those of a wrapped command. They are from files with Windows line
 * endings, as in `rollcall info "$(cat FILE)"`.
 */
const withoutCarriageReturns = (args: readonly string[]): readonly string[] => {
  const end = args.indexOf('--')
  return args.map((arg, at) => (end === -1 || at < end ? arg.replace(/\r$/, '') : arg))
}

/** Returns true if --version has a value, as in `register --version 2.0.0`. It then belongs to the command. */
const hasVersionValue = (args: readonly string[]): boolean => {
  const own = args.slice(1, args.includes('--') ? args.indexOf('--') : undefined)
  return own.some((arg, at) => arg.startsWith('--version=') || (arg === '--version' && /^[^-]/.test(own[at + 1] ?? '')))
}

const jsonReport = ({ exit: _, ...report }: { readonly exit: number }): string => terminalJson(report)
