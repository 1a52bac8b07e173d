/** One process of a local MCP server, which reads and writes one message in each line. */
import type { ChildProcess } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import { EndpointFault, pause, systemClock } from '@rollcall/client'
import { Lines, parseMcpMessage } from '@rollcall/protocol'
import spawn from 'cross-spawn'
import { Descendants, RUN_VARIABLE, sendSignal } from '../process/descendants.ts'
import { forgetReaping, reapLater } from '../process/reaper.ts'
import { throttle } from '../process/throttle.ts'
import { namedSecrets } from '../secrets.ts'
import type { Environment } from '../types.ts'
import { Exited, MESSAGE_BYTES_MAX, NotSent, tooMuch } from './channel.ts'
import type { Pipe, PipeListener } from './pipe-channel.ts'
import { passToLog } from './server-log.ts'

export interface ProcessOptions {
  /** Default: that of this process. The server gets none of rollcall's own variables, which hold secrets. */
  readonly env?: Environment | undefined
  /** Set by the owner, on top of `env`. */
  readonly ownEnv?: Environment | undefined
  readonly secrets?: readonly string[] | undefined
  readonly cwd?: string | undefined
  /** Of the service, if other servers share the log. */
  readonly name?: string | undefined
  /** Drops what it prints. */
  readonly isSilent?: boolean | undefined
}

/** Time for each step of ending a server: after the end of its input, and after SIGTERM. */
const END_STEP_MS = 2_000
/** A child of the server may keep its output open, so that it does not close when the server exits. */
const LAST_OUTPUT_MS = 200
/** Of what a server has not read yet. */
const UNREAD_BYTES_MAX = 64 * 1024 * 1024

export class ProcessPipe implements Pipe {
  readonly #runId = randomUUID()
  readonly #child: ChildProcess
  readonly #exited = new AbortController()

  /** @throws EndpointFault */
  constructor(command: readonly string[], options: ProcessOptions, listener: PipeListener) {
    const { cwd = process.cwd(), ownEnv = {}, secrets: likely, name, isSilent } = options
    if (!existsSync(cwd)) throw new EndpointFault('cannot be started: its cwd does not exist')
    const secrets = likely === undefined ? [] : [...likely, ...namedSecrets(command, ownEnv)]
    const [program = '', ...args] = command
    // Unlike that of Node, this `spawn` finds `npx.cmd` on Windows.
    const child = spawn(program, args, {
      cwd,
      env: environmentOf(options, this.#runId),
      stdio: ['pipe', 'pipe', isSilent ? 'ignore' : secrets.length > 0 || name !== undefined ? 'pipe' : 'inherit'],
      windowsHide: true,
    })
    this.#child = child
    reapLater(this.#runId, child.pid)
    child.stdin?.on('error', () => undefined)
    if (child.stderr !== null) passToLog(child.stderr, name, secrets)
    const collected = new Lines(MESSAGE_BYTES_MAX)
    child.stdout?.setEncoding('utf8').on('data', (piece: string) => {
      const lines = collected.push(piece)
      if (lines === undefined) return listener.onEnd(tooMuch())
      for (const line of lines) {
        // Many servers also print a banner or their log.
        const message = line.includes('"jsonrpc"') ? parseMcpMessage(line.trim()) : undefined
        if (message !== undefined) listener.onMessage(message)
      }
    })
    for (const output of [child.stdout, child.stderr]) if (output !== null) throttle(output)
    child.on('error', ({ code, message }: NodeJS.ErrnoException) => {
      this.#exited.abort()
      listener.onEnd(new NotSent(`cannot be started: ${code === 'ENOENT' ? 'no such program' : (code ?? message)}`))
    })
    child.once('exit', (code, signal) => {
      this.#exited.abort()
      reapLater(this.#runId)
      // What it printed is not published, because it may contain anything.
      const cause = new Exited(signal === null ? `has exited with code ${code}` : `was ended by ${signal}`)
      const timer = setTimeout(() => listener.onEnd(cause), LAST_OUTPUT_MS)
      child.once('close', () => {
        clearTimeout(timer)
        listener.onEnd(cause)
      })
    })
  }

  async write(line: string): Promise<void> {
    const { stdin } = this.#child
    if ((stdin?.writableLength ?? 0) > UNREAD_BYTES_MAX) throw new NotSent('does not read its input')
    stdin?.write(`${line}\n`)
  }

  async close(): Promise<void> {
    const [child, { signal }] = [this.#child, this.#exited]
    child.stdin?.end()
    for (const next of ['SIGTERM', 'SIGKILL', undefined] as const) {
      if (!signal.aborted) await pause(systemClock, END_STEP_MS, signal)
      if (!signal.aborted && next !== undefined) child.kill(next)
    }
    for (const output of [child.stdout, child.stderr]) output?.destroy()
    // A launcher such as `npx` leaves the real server behind if that hangs. No process has the id -1.
    for (const pid of new Descendants(-1, this.#runId).find() ?? []) sendSignal(pid, 'SIGKILL')
    forgetReaping(this.#runId)
  }
}

/** An editor gives these to every server, whatever else its file says. */
const INHERITED = ['HOME', 'LOGNAME', 'PATH', 'SHELL', 'TERM', 'USER']

const environmentOf = ({ env = process.env, ownEnv = {} }: ProcessOptions, runId: string): NodeJS.ProcessEnv => {
  const inherited = INHERITED.map((name) => [name, process.env[name]])
  const given = Object.entries(env).filter(([name, value]) => value !== undefined && !name.startsWith('ROLLCALL_'))
  const runIds = [process.env[RUN_VARIABLE] ?? [], runId].flat().join(',')
  // The process gets no variable that is undefined.
  return { ...Object.fromEntries([...inherited, ...given]), ...ownEnv, [RUN_VARIABLE]: runIds }
}
