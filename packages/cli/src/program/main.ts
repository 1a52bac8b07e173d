import { terminalJson, terminalLine } from '../output/terminal.ts'
import { Context, type Streams } from './context.ts'
import { candidateLines, reportOf, reportText } from './failure.ts'
import { makeProgram } from './program.ts'

/** Runs the command line of this process. Resolves with the exit code of `runCommand`. */
export const main = (args: readonly string[]): Promise<number> => {
  const { stdout, stderr, env: environment } = process
  // The reader may close the pipe early, as in `rollcall search | head`.
  stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code === 'EPIPE') process.exit(0)
    throw error
  })
  return runCommand(args, { stdout, stderr, environment })
}

/**
 * Runs one command. Resolves with the exit code: 0 ok, 1 failed, 2 usage, 3 not found, 4 rejected, 5 unreachable. `run`
 * with a wrapped command resolves with the exit code of that command.
 */
export const runCommand = async (args: readonly string[], streams: Streams): Promise<number> => {
  const { stdout, stderr } = streams
  let exit = 0
  const program = makeProgram(
    (options) => new Context(options, streams),
    (code) => {
      exit = code
    },
    { writeOut: (text) => stdout.write(text), writeErr: (text) => stderr.write(text) },
  )
  try {
    await program.parseAsync(withoutCarriageReturns(args), { from: 'user' })
    return exit
  } catch (error) {
    const report = reportOf(error)
    if (!('isPrinted' in report)) {
      const asJson = program.opts<{ json?: boolean }>().json === true
      const lines = asJson ? [jsonReport(report)] : [reportText(report), ...candidateLines(report)].map(terminalLine)
      stderr.write(`${lines.join('\n')}\n`)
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

const jsonReport = ({ exit: _, ...report }: { readonly exit: number }): string => terminalJson(report)
