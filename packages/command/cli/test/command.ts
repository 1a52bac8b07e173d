/** Runs commands with their own home directory: in this process, or as a child process from the sources or the build. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const binary = fileURLToPath(new URL('../bin/rollcall.js', import.meta.url))
const built = process.env.ROLLCALL_TEST_PROGRAM ?? binary
const sources = ['--conditions=@rollcall/source']

export interface Ended {
  readonly code: number | null
  readonly stdout: string
  readonly stderr: string
}

/** Running command with its output so far. */
export class Running {
  readonly child: ChildProcess
  readonly ended: Promise<Ended>
  stdout = ''
  stderr = ''
  #waiting: (() => void)[] = []

  constructor(child: ChildProcess) {
    this.child = child
    child.stdout?.setEncoding('utf8').on('data', (text: string) => this.#append(() => (this.stdout += text)))
    child.stderr?.setEncoding('utf8').on('data', (text: string) => this.#append(() => (this.stderr += text)))
    this.ended = once(child, 'close').then(([code]) => {
      this.#append(() => undefined)
      return { code, stdout: this.stdout, stderr: this.stderr }
    })
  }

  get hasEnded(): boolean {
    return this.child.exitCode !== null || this.child.signalCode !== null
  }

  kill(signal: NodeJS.Signals): void {
    this.child.kill(signal)
  }

  /**
   * Resolves once standard output or standard error matches. Rejects if the command exits first or the deadline passes.
   */
  async printed(pattern: RegExp, deadlineMs = 30_000): Promise<void> {
    const over = AbortSignal.timeout(deadlineMs)
    while (!pattern.test(this.stdout) && !pattern.test(this.stderr)) {
      if (this.hasEnded || over.aborted) {
        throw new Error(`${pattern} was not printed;  stdout: ${this.stdout}\nstderr: ${this.stderr}`)
      }
      await new Promise<void>((resolve) => {
        this.#waiting.push(resolve)
        over.addEventListener('abort', () => resolve(), { once: true })
      })
    }
  }

  #append(take: () => void): void {
    take()
    const waiting = this.#waiting
    this.#waiting = []
    for (const resolve of waiting) resolve()
  }
}

class Text {
  text = ''

  write(text: string): void {
    this.text += text
  }
}

/** Home directory and environment for commands. Stops the commands at the end. */
export class Desk {
  readonly home: string
  readonly environment: Record<string, string | undefined>
  readonly #flags: readonly string[]
  readonly #started: Running[] = []

  /** @param flags of the process; none run what was built. */
  constructor(home: string, flags: readonly string[] = sources) {
    this.home = home
    this.#flags = flags
    const { PATH } = process.env
    this.environment = { PATH, HOME: home }
  }

  path(...parts: readonly string[]): string {
    return join(this.home, ...parts)
  }

  start(args: readonly string[], environment: Record<string, string> = {}, input?: Uint8Array): Running {
    const child = spawn(process.execPath, [...this.#flags, this.#flags === sources ? binary : built, ...args], {
      env: { ...this.environment, ...environment },
      cwd: fileURLToPath(new URL('../../../..', import.meta.url)),
      stdio: [input === undefined ? 'ignore' : 'pipe', 'pipe', 'pipe'],
    })
    child.stdin?.end(input)
    const running = new Running(child)
    this.#started.push(running)
    return running
  }

  /** Runs a command in this process, which takes milliseconds instead of a second of processor time. */
  async call(args: readonly string[], environment: Record<string, string> = {}): Promise<Ended> {
    // Loading it takes more than a second, and many files only start processes.
    const { runCommand } = await import('../src/main.ts')
    const [stdout, stderr] = [new Text(), new Text()]
    const code = await runCommand(args, { stdout, stderr, environment: { ...this.environment, ...environment } })
    return { code, stdout: stdout.text, stderr: stderr.text }
  }

  /** Runs a command as a process until it exits. */
  run(args: readonly string[], environment: Record<string, string> = {}): Promise<Ended> {
    return this.start(args, environment).ended
  }

  async clear(): Promise<void> {
    for (const running of this.#started) if (!running.hasEnded) running.kill('SIGKILL')
    await Promise.all(this.#started.map(({ ended }) => ended))
    await rm(this.home, { recursive: true, force: true })
  }
}

/** Runs `work` with a new desk and removes it afterwards. */
export const atDesk = async (work: (desk: Desk) => Promise<void>, flags?: readonly string[]): Promise<void> => {
  const desk = new Desk(await mkdtemp(join(tmpdir(), 'rollcall-cli-')), flags)
  try {
    await work(desk)
  } finally {
    await desk.clear()
  }
}

/** Like `atDesk`, but runs the built command. Tests across packages use it to test what users get. */
export const atBuiltDesk = (work: (desk: Desk) => Promise<void>): Promise<void> => atDesk(work, [])
