/** Starts the commands that owners name. */
import type { ChildProcess, SpawnOptions } from 'node:child_process'
import { spawn } from 'cross-spawn'
import { variablesOf } from './environment.ts'

/**
 * Unlike the `spawn` of Node, this one finds `npx.cmd` on Windows, and quotes the arguments for cmd.exe. A program that Windows
 * lacks gets a process id, and then the event `error` in place of `exit`.
 * @throws TypeError for an argument that the system cannot pass, such as one with a line break for a `.cmd` file.
 */
export const startCommand = (
  [program = '', ...args]: readonly string[],
  options: SpawnOptions & { readonly env: NodeJS.ProcessEnv },
): ChildProcess => spawn(program, args, { ...options, env: variablesOf(Object.entries(options.env)) })

const OUTPUT_CHARS_MAX = 1024 * 1024

/** Runs a command to its end. @throws Error with its standard error or its exit code, but not its arguments, which may be secrets. */
export const outputOf = (
  command: readonly string[],
  options: Pick<SpawnOptions, 'cwd' | 'signal' | 'timeout'> & { readonly env: NodeJS.ProcessEnv },
): Promise<string> =>
  new Promise((resolve, reject) => {
    const child = startCommand(command, { ...options, stdio: ['ignore', 'pipe', 'pipe'], windowsHide: true })
    const printed = { stdout: '', stderr: '' }
    const fail = (reason: unknown): void => {
      // A child of the command may keep these open.
      for (const output of [child.stdout, child.stderr]) output?.destroy()
      reject(new Error(printed.stderr.trim() || String(reason)))
    }
    for (const name of ['stdout', 'stderr'] as const)
      child[name]?.setEncoding('utf8').on('data', (piece: string) => {
        printed[name] += piece
        if (printed[name].length <= OUTPUT_CHARS_MAX) return
        child.kill()
        fail('it prints too much')
      })
    child.on('error', ({ code }: NodeJS.ErrnoException) => fail(code))
    child.once('exit', (_, signal) => signal !== null && fail(signal))
    child.once('close', (code) => (code === 0 ? resolve(printed.stdout) : fail(code)))
  })
