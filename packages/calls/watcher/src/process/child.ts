/**
 * The command that a wrapper runs. It inherits our streams, receives our signals and determines our exit code.
 *
 * It runs in a session of its own, so that Ctrl-C and signals to our process group reach it only through us. Windows has
 * no sessions of this kind.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { constants } from 'node:os'
import { pause, systemClock } from '@rollcall/client'
import { Descendants, RUN_VARIABLE, sendSignal, startCommand } from '@rollcall/upstream'
import type { Environment } from '../input.ts'
import { hasTerminal } from './signals.ts'

export interface ChildInit {
  readonly command: readonly string[]
  /** Added to the environment of the program; undefined removes one. */
  readonly variables: Environment
  /** Leaves the command in our process group, with our controlling terminal. */
  readonly isForeground: boolean
  /** Ends only the command itself, and not what it started. */
  readonly keepsDaemons?: boolean
}

export const KILL_AFTER_MS = 10_000
/** A process in a system call that hangs survives even SIGKILL. */
const GIVE_UP_AFTER_MS = 12_000
const POLL_MS = 50

/** Signals that a terminal sends to all processes of a job. */
const FROM_TERMINAL: ReadonlySet<string> = new Set(['SIGINT', 'SIGQUIT', 'SIGWINCH', 'SIGTSTP'])

export class Child {
  /** Exit code, or 128 plus the signal number, as in shells. */
  readonly ended: Promise<number>
  readonly #process: ChildProcess
  readonly #pid: number
  readonly #hasGroup: boolean
  /** Undefined if they are left running. */
  readonly #descendants: Descendants | undefined
  readonly #guard: ChildProcess | undefined

  /** @throws Error if the program cannot be started. */
  static async start({ command, variables, isForeground, keepsDaemons }: ChildInit): Promise<Child> {
    const runId = randomUUID()
    const runIds = [process.env[RUN_VARIABLE] ?? [], runId].flat().join(',')
    const detached = !isForeground && process.platform !== 'win32'
    const env = { ...process.env, ...variables, [RUN_VARIABLE]: runIds }
    const child = startCommand(command, { stdio: 'inherit', env, detached })
    if (child.pid === undefined) throw (await once(child, 'error'))[0]
    return new Child(child, child.pid, detached, keepsDaemons ? undefined : new Descendants(child.pid, runId))
  }

  private constructor(child: ChildProcess, pid: number, hasGroup: boolean, descendants: Descendants | undefined) {
    this.#process = child
    this.#pid = pid
    this.#hasGroup = hasGroup
    this.#descendants = descendants
    this.#guard = hasGroup ? guard(descendants === undefined ? pid : -pid) : undefined
    this.ended = new Promise((resolve) => {
      // For a program that Windows lacks, cmd.exe prints the reason, and there is an `error` in place of the `exit`.
      child.on('error', () => undefined)
      child.once('close', (code, signal) => resolve(code ?? 128 + (signal === null ? 0 : constants.signals[signal])))
    })
    process.on('exit', this.#killAll)
  }

  /** Says how the command has ended. */
  get cause(): string {
    const { exitCode, signalCode } = this.#process
    if (signalCode === null) return `exited with code ${exitCode}`
    return `was killed by ${signalCode}${signalCode === 'SIGKILL' ? ', perhaps for lack of memory' : ''}`
  }

  /** Forwards a signal to the command. What a terminal sends goes to its whole process group. */
  forward(signal: NodeJS.Signals): void {
    if (process.platform === 'win32') {
      // All others come from the console, which has also told the command.
      if (signal === 'SIGTERM') this.#killAll()
      return
    }
    // Once the command has ended, its children can no longer be recognized by their parent.
    if (signal === 'SIGTERM' || signal === 'SIGINT') this.#descendants?.find()
    const isFromTerminal = hasTerminal() && FROM_TERMINAL.has(signal)
    if (!this.#hasGroup) {
      if (!isFromTerminal) this.#process.kill(signal)
    } else if (signal === 'SIGTSTP') {
      // The system ignores SIGTSTP for a group whose parent is in another session.
      sendSignal(-this.#pid, 'SIGSTOP')
    } else if (isFromTerminal || signal === 'SIGINT' || signal === 'SIGCONT') sendSignal(-this.#pid, signal)
    else this.#process.kill(signal)
    if (signal === 'SIGTSTP') process.kill(process.pid, 'SIGSTOP')
  }

  /** Ends the command and all that it started: with SIGTERM, and with SIGKILL after ten seconds. */
  async stop(): Promise<void> {
    const startMs = systemClock.monotonicMs()
    const asked = new Set<number>()
    for (let left = this.#running(); left.length > 0; left = this.#running()) {
      const waitedMs = systemClock.monotonicMs() - startMs
      if (waitedMs > GIVE_UP_AFTER_MS) break
      if (waitedMs > KILL_AFTER_MS) this.#killAll()
      // Later processes may belong to the cleanup of an earlier one, so they get their signal when that has ended.
      if (!left.some((pid) => asked.has(pid))) {
        for (const pid of left) if (asked.add(pid) && sendSignal(pid, 'SIGTERM')) sendSignal(pid, 'SIGCONT')
      }
      await pause(systemClock, POLL_MS)
    }
    process.off('exit', this.#killAll)
    this.#guard?.kill('SIGKILL')
  }

  readonly #killAll = (): void => {
    for (const pid of this.#running()) sendSignal(pid, 'SIGKILL')
  }

  /** Returns ids of processes, or the negative id of the group where processes cannot be listed. */
  #running(): readonly number[] {
    const own = this.#process.exitCode === null && this.#process.signalCode === null ? [this.#pid] : []
    if (this.#descendants === undefined) return own
    const found = this.#descendants.find()
    if (found !== undefined) return [...new Set([...own, ...found])]
    return this.#hasGroup && sendSignal(-this.#pid, 0) ? [-this.#pid] : own
  }
}

/**
 * Starts a shell that kills a process or a group when its input closes, which happens if this process is killed. SIGKILL
 * to our own group would otherwise leave the command running. Images without a shell have no guard.
 */
const guard = (pid: number): ChildProcess =>
  spawn('/bin/sh', ['-c', `read _; kill -s KILL -- ${pid}`], {
    stdio: ['pipe', 'ignore', 'ignore'],
    detached: true,
    env: {},
  }).on('error', () => undefined)
