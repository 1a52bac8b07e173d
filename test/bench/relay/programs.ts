/** Starts the programs around a tunnel, and ends them. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { killWithThisProcess, ROLLCALL } from '../../e2e/support/node-process.ts'
import { within } from '../../e2e/support/wait.ts'

const SERVER = fileURLToPath(new URL('server.ts', import.meta.url))

export class Programs {
  readonly #folder: string
  readonly #children: ChildProcess[] = []

  constructor(folder: string) {
    this.#folder = folder
  }

  /** Starts the server that callers reach, and resolves with its port. */
  async server(): Promise<number> {
    const lines = createInterface({ input: this.#start(process.execPath, [SERVER]).stdout })
    const [port] = await within(60_000, 'the port of the server', once(lines, 'line'))
    return Number(port)
  }

  expose(port: number, registry: string): ChildProcess {
    const key = join(this.#folder, 'agent.json')
    const flags = ['--expose', String(port), '--no-detect', '--name', 'bench', '--key', key, '--registry', registry]
    const child = this.#start(process.execPath, [ROLLCALL, 'run', ...flags])
    child.stdout.resume()
    return child
  }

  /** Starts a program whose output is of no interest. */
  silent(command: string, args: readonly string[]): void {
    this.#start(command, args, 'ignore').stdout.resume()
  }

  stop(): void {
    for (const child of this.#children) child.kill('SIGKILL')
  }

  #start(command: string, args: readonly string[], errors: 'inherit' | 'ignore' = 'inherit') {
    const child = spawn(command, args, { stdio: ['ignore', 'pipe', errors] })
    killWithThisProcess(child)
    this.#children.push(child)
    return child
  }
}
