/** Runs the command lines of the cases. */
import { spawn } from 'node:child_process'
import { type Desk, Running } from '../../../packages/cli/test/command.ts'
import { killWithThisProcess } from '../../e2e/support/node-process.ts'
import { until, within } from '../../e2e/support/wait.ts'
import type { Case, Outcome } from './table.ts'

export interface Program {
  /** Path of the command. */
  readonly path: string
  /** True for the command of this checkout, which can run in this process. */
  readonly isCurrent: boolean
}

/** Splits at spaces, except between single quotes. */
const wordsOf = (line: string): string[] =>
  (line.match(/(?:'[^']*'|[^\s'])+/g) ?? []).map((word) => word.replaceAll("'", ''))

/** @param kept receives the command if its case leaves it running. The caller ends it. */
export const runCommandLine = async (
  one: Case,
  program: Program,
  desk: Desk,
  kept: Running[] = [],
): Promise<Outcome> => {
  const words = wordsOf(one.action)
  const args = words.slice(words.indexOf('rollcall') + 1)
  const variables = Object.fromEntries(words.slice(0, words.indexOf('rollcall')).map((word) => word.split(/=(.*)/)))
  const awaited = one.part('until') ?? one.part('stays')
  // `run` handles the signals of its process, and hands its streams to the wrapped command.
  if (program.isCurrent && awaited === undefined && args[0] !== 'run' && one.body === undefined) {
    const { code, stdout, stderr } = await within(60_000, one.action, desk.call(args, variables))
    return { code: String(code), output: stdout + stderr, stdout }
  }
  const child = spawn(process.execPath, [program.path, ...args], {
    cwd: desk.home,
    env: { ...desk.environment, ...variables },
    stdio: [one.body === undefined ? 'ignore' : 'pipe', 'pipe', 'pipe'],
  })
  child.stdin?.end(one.body)
  killWithThisProcess(child, 'SIGTERM')
  const running = new Running(child)
  const output = (): string => running.stdout + running.stderr
  try {
    if (awaited !== undefined) {
      await until(30_000, awaited, async () => running.hasEnded || new RegExp(awaited).test(output()))
      if (one.part('stays') !== undefined && !running.hasEnded) {
        kept.push(running)
        return { code: 0, output: output() }
      }
      running.kill('SIGTERM')
    }
    const { code } = await within(60_000, 'exit', running.ended)
    return { code: code ?? String(child.signalCode), output: output(), stdout: running.stdout }
  } catch (error) {
    running.kill('SIGTERM')
    return { code: 'timeout', output: `${error}\n${output()}` }
  }
}
