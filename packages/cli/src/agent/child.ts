/** Child process of `rollcall run`. It inherits our streams, receives our signals and determines our exit code. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { constants } from 'node:os'
import type { Environment } from '../local/home.ts'
import type { StopSignal } from '../program/signals.ts'

export interface Child {
  /** Exit code, or 128 plus the signal number, as in shells. */
  readonly ended: Promise<number>
  /**
   * Forwards a signal. SIGINT is skipped at a terminal: Ctrl-C already reaches the whole process group. Many programs
   * treat a second one as "exit now".
   */
  forward(signal: StopSignal): void
  /** Sends SIGTERM and waits for the exit; sends SIGKILL after ten seconds. */
  stop(): Promise<number>
}

const KILL_AFTER_MS = 10_000

/**
 * @param variables added to the environment of the program; undefined removes one.
 * @throws Error if the program cannot be started.
 */
export const startChild = async (command: readonly string[], variables: Environment): Promise<Child> => {
  const [program = '', ...args] = command
  const child = spawn(program, args, { stdio: 'inherit', env: { ...process.env, ...variables } })
  const ended = new Promise<number>((resolve) => {
    child.once('exit', (code, signal) => resolve(code ?? 128 + (signal === null ? 0 : constants.signals[signal])))
  })
  // Rejects if the program does not exist.
  await once(child, 'spawn')
  const send = (signal: StopSignal): void => {
    child.kill(signal)
  }
  return {
    ended,
    forward: (signal) => {
      if (signal !== 'SIGINT' || process.stdin.isTTY !== true) send(signal)
    },
    stop: async () => {
      // Harmless if the process has already exited.
      send('SIGTERM')
      const killTimer = setTimeout(() => child.kill('SIGKILL'), KILL_AFTER_MS)
      const exit = await ended
      clearTimeout(killTimer)
      return exit
    },
  }
}
