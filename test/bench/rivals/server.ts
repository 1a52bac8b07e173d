/** Runs a server in its own process and measures it with its child processes. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chownSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePort } from '../../e2e/support/free-port.ts'
import { killWithThisProcess } from '../../e2e/support/node-process.ts'
import { within } from '../../e2e/support/wait.ts'
import { cpuSecondsOfTree, residentBytesOfTree } from '../cpu.ts'
import type { Command, Place, Program } from './programs.ts'

const NOBODY = 65_534
/** Length of the latest error output, which is shown if the server ends. */
const ERROR_CHARS = 1_000

export class Server {
  readonly place: Place
  readonly #command: Command
  #child: ChildProcess | undefined
  #errors = ''

  private constructor(place: Place, command: Command) {
    this.place = place
    this.#command = command
  }

  /** Returns undefined if the server is not installed. */
  static async of({ command }: Program): Promise<Server | undefined> {
    const folder = await mkdtemp(join(tmpdir(), 'rollcall-bench-rival-'))
    const ports = [await freePort(), await freePort(), await freePort(), await freePort()] as const
    const place: Place = { folder, ports }
    const found = command(place)
    if (found !== undefined) return new Server(place, found)
    await rm(folder, { recursive: true })
    return undefined
  }

  /** Throws if the server does not run. */
  get port(): number {
    this.#pid()
    return this.place.ports[0]
  }

  start(): void {
    const { program, args, isNeverRoot = false } = this.#command
    const { folder: cwd } = this.place
    const isRoot = process.getuid?.() === 0
    if (isNeverRoot && isRoot) chownSync(cwd, NOBODY, NOBODY)
    const user = isNeverRoot && isRoot ? { uid: NOBODY, gid: NOBODY } : {}
    const child = spawn(program, args, { cwd, stdio: ['ignore', 'ignore', 'pipe'], ...user })
    killWithThisProcess(child, 'SIGTERM')
    this.#errors = ''
    child.stderr.on('data', (data) => {
      this.#errors = `${this.#errors}${String(data)}`.slice(-ERROR_CHARS)
    })
    this.#child = child
  }

  /** CPU time since the start, in seconds. */
  cpuSeconds(): number {
    return cpuSecondsOfTree(this.#pid())
  }

  get pid(): number {
    return this.#pid()
  }

  residentBytes(): number {
    return residentBytesOfTree(this.#pid())
  }

  async stop(): Promise<void> {
    const child = this.#child
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return
    const exited = once(child, 'exit')
    child.kill('SIGTERM')
    await within(30_000, `end of ${this.#command.program}`, exited)
  }

  async remove(): Promise<void> {
    await this.stop()
    await rm(this.place.folder, { recursive: true, force: true })
  }

  #pid(): number {
    const child = this.#child
    if (child?.pid === undefined || child.exitCode !== null)
      throw new Error(`${this.#command.program} does not run: ${this.#errors}`)
    return child.pid
  }
}
