/** One process of a local MCP server, which reads and writes one message in each line. */
import type { ChildProcess } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { EndpointFault, pause, systemClock } from '@rollcall/client'
import { parseMcpMessage } from '@rollcall/protocol'
import { ArrivingResult } from '../held-results.ts'
import { MESSAGE_BYTES_MAX, tooMuch } from '../message-size.ts'
import { startCommand } from '../process/command.ts'
import { type GuardedContainer, guardContainer } from '../process/container.ts'
import { Descendants, sendSignal } from '../process/descendants.ts'
import { type EnvironmentOptions, environmentOf } from '../process/environment.ts'
import { forgetReaping, reapLater } from '../process/reaper.ts'
import { throttle } from '../process/throttle.ts'
import { namedSecrets } from '../secrets.ts'
import { BrokenSource, Exited, NotSent } from './channel.ts'
import type { Pipe, PipeListener } from './pipe-channel.ts'
import { passToLog } from './server-log.ts'
import { ShortLines } from './short-lines.ts'

export interface ProcessOptions extends EnvironmentOptions {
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
const LAST_OUTPUT_CHARS = 4_096
/** How interpreters say that they cannot load a program. */
const SOURCE_ERROR =
  /\b(?:Syntax|Indentation|Tab|Name|Import|ModuleNotFound|Reference|Transform)Error\b|[Ss]yntax error|Cannot find (?:module|package)|can't open file/
/** Such a server may only have warned of an optional module before. */
const HELD_BY_OTHER = /EADDRINUSE|already (?:in use|running)|\slock(?:ed)?\b/i
/** Of what a server has not read yet. */
const UNREAD_BYTES_MAX = 64 * 1024 * 1024

export class ProcessPipe implements Pipe {
  readonly #runId = randomUUID()
  readonly #child: ChildProcess
  readonly #container: GuardedContainer | undefined
  readonly #exited = new AbortController()

  /** @throws EndpointFault */
  constructor(command: readonly string[], options: ProcessOptions, listener: PipeListener) {
    const { cwd = process.cwd(), ownEnv = {}, secrets: likely, name, isSilent } = options
    if (!existsSync(cwd)) throw new EndpointFault('cannot be started: its cwd does not exist')
    // The owner needs the paths in a stack trace.
    const unlikePaths = likely?.filter((text) => !existsSync(resolve(cwd, text)))
    const secrets = unlikePaths === undefined ? [] : [...unlikePaths, ...namedSecrets(command, ownEnv)]
    const place = { cwd, env: environmentOf(options, this.#runId) }
    this.#container = guardContainer(command, this.#runId, place)
    const child = this.#start(command, { ...place, stdio: ['pipe', 'pipe', isSilent ? 'ignore' : 'pipe'] })
    this.#child = child
    reapLater(this.#runId, child.pid)
    child.stdin?.on('error', () => undefined)
    if (child.stderr !== null) passToLog(child.stderr, name, secrets)
    let lastOutput = ''
    child.stderr?.on('data', (piece: string) => (lastOutput = (lastOutput + piece).slice(-LAST_OUTPUT_CHARS)))
    const collected = new ShortLines(MESSAGE_BYTES_MAX)
    const result = new ArrivingResult()
    child.stdout?.once('close', () => result.end())
    child.stdout?.setEncoding('utf8').on('data', (piece: string) => {
      const lines = collected.push(piece)
      if (lines === undefined) return listener.onEnd(tooMuch())
      if (lines.length > 0) result.end()
      const room = result.add(piece.length)
      if (room !== undefined) child.stdout?.pause()
      void room?.then(() => child.stdout?.resume())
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
      const cause = signal === null ? `has exited with code ${code}` : `was ended by ${signal}`
      const end = (): void => {
        clearTimeout(timer)
        const isBroken = SOURCE_ERROR.test(lastOutput) && !HELD_BY_OTHER.test(lastOutput)
        listener.onEnd(isBroken ? new BrokenSource(cause) : new Exited(cause))
      }
      const timer = setTimeout(end, LAST_OUTPUT_MS)
      child.once('close', end)
    })
  }

  #start(command: readonly string[], options: Parameters<typeof startCommand>[1]): ChildProcess {
    try {
      return startCommand(this.#container?.command ?? command, { ...options, windowsHide: true })
    } catch (error) {
      void this.#container?.remove()
      // The message may repeat an argument.
      const { code = 'cmd.exe cannot pass an argument with a line break' } = error as NodeJS.ErrnoException
      throw new EndpointFault(`cannot be started: ${code}`)
    }
  }

  async write(line: string): Promise<void> {
    const { stdin } = this.#child
    if ((stdin?.writableLength ?? 0) > UNREAD_BYTES_MAX) throw new NotSent('does not read its input')
    stdin?.write(`${line}\n`)
  }

  async close(): Promise<void> {
    const [child, { signal }] = [this.#child, this.#exited]
    // No process has the id -1, while that of an ended one may be in use again.
    const pid = (signal.aborted ? undefined : child.pid) ?? -1
    const descendants = new Descendants(pid, this.#runId)
    child.stdin?.end()
    for (const next of ['SIGTERM', 'SIGKILL', undefined] as const) {
      if (!signal.aborted) await pause(systemClock, END_STEP_MS, signal)
      if (signal.aborted || next === undefined || child.pid === undefined) break
      // Once the server has ended, its children can no longer be recognized by their parent.
      descendants.find()
      sendSignal(child.pid, next)
    }
    for (const output of [child.stdout, child.stderr]) output?.destroy()
    // A launcher such as `npx` leaves the real server behind if that hangs.
    for (const left of descendants.find() ?? []) sendSignal(left, 'SIGKILL')
    forgetReaping(this.#runId)
    await this.#container?.remove()
  }
}
