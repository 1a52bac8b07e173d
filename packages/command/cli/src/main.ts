import { constants } from 'node:os'
import { RollcallError } from '@rollcall/client'
import { Connection, namedDataFolder } from '@rollcall/connection'
import {
  Changes,
  CheckedOutput,
  CommandError,
  OutputError,
  onStopSignal,
  type Streams,
  Terminal,
  terminalJson,
  terminalLine,
  terminalText,
  withoutPasswords,
} from '@rollcall/terminal'
import { loadCommands, wordsOf } from './load-commands.ts'
import { leaveParserUnoptimized } from './program/http-parser.ts'
import { makeProgram } from './program/program.ts'
import { candidateLines, reportOf, reportText } from './program/report.ts'

const LINGER_MS = 300

/** Runs the command line of this process. Resolves with the exit code of `runCommand`. */
export const main = async (args: readonly string[]): Promise<number> => {
  const { stdout, stderr, env: environment } = process
  const [name, verb] = wordsOf(withoutCarriageReturns(args))
  // The output of `run` and of a node is only a log, and no supervisor would restart one that exits with 0. `mcp` must still end its
  // session when its editor has gone, and may be saving the only refresh token that works.
  const outlivesOutput = name === 'run' || name === 'mcp' || (name === 'node' && verb === 'start')
  const output = outlivesOutput ? undefined : new CheckedOutput(stdout)
  // A closed terminal must not end `run` before its goodbye.
  for (const stream of [stdout, stderr]) stream.on('error', () => undefined)
  if (name === 'dev') output?.failure.addEventListener('abort', () => process.emit('SIGTERM', 'SIGTERM'))
  const isShort = !outlivesOutput && name !== 'dev' && name !== 'watch'
  if (isShort) leaveParserUnoptimized()
  const exit = await runCommand(args, { stdout: output ?? stdout, stderr, environment }, onStopSignal)
  // An aborted connect to a registry that drops packets would keep the wrapper alive for seconds.
  if (name === 'run') setTimeout(() => process.exit(exit), LINGER_MS).unref()
  return exit
}

/**
 * Runs one command. Resolves with the exit code: 0 ok, 1 failed, 2 usage, 3 not found, 4 rejected, 5 unreachable. `run`
 * with a wrapped command resolves with the exit code of that command.
 * @param onStop lets a command that is stopped say what it has changed, and end the process.
 */
export const runCommand = async (
  args: readonly string[],
  streams: Streams,
  onStop?: typeof onStopSignal,
): Promise<number> => {
  const { stdout, stderr } = streams
  let exit = 0
  let connection: Connection | undefined
  let releaseSignals: (() => void) | undefined
  const changes = new Changes(() => {
    releaseSignals = onStop?.((signal) => {
      const message = `it was stopped by ${signal}`
      process.exit(fail(new CommandError({ code: 'canceled', exit: 128 + constants.signals[signal], message })))
    })
  })
  const nodeData = await namedDataFolder(streams.environment)
  const program = makeProgram(
    await loadCommands(wordsOf(withoutCarriageReturns(args))),
    (options) => {
      const terminal = new Terminal(options, streams, changes)
      connection = new Connection({ ...options, nodeData }, terminal)
      return { terminal, connection }
    },
    (code) => {
      exit = code
    },
    { writeOut: (text) => stdout.write(text), writeErr: (text) => stderr.write(terminalText(withoutPasswords(text))) },
    { hasVersionValue: hasVersionValue(args) },
  )
  /** Reports the failure, and returns the exit code. */
  const fail = (error: unknown): number => {
    const report = reportOf(
      error,
      error instanceof RollcallError ? connection?.remedyFor(error) : undefined,
      changes.soFar,
    )
    if (!('isPrinted' in report)) {
      const asJson = program.opts<{ json?: boolean }>().json === true
      const lines = asJson ? [jsonReport(report)] : [reportText(report), ...candidateLines(report)].map(terminalLine)
      stderr.write(`${withoutPasswords(lines.join('\n'))}\n`)
    }
    return report.exit
  }
  try {
    await program.parseAsync(withoutCarriageReturns(args), { from: 'user' })
  } catch (error) {
    exit = fail(error)
    // Help ends in this way too.
    if (exit !== 0) return exit
  } finally {
    releaseSignals?.()
  }
  await stdout.flushed?.()
  if (!stdout.failure?.aborted) return exit
  const remedy = exit === 0 && changes.soFar ? 'Only the output is lost, and all else is done.' : ''
  const outputExit = fail(new OutputError(stdout.failure.reason, { remedy }))
  // The verdict of a check holds even if nobody reads its reasons.
  return exit || outputExit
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
